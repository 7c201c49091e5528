# SPDX-License-Identifier: GPL-3.0-or-later
"""The program behind `cotdb verify`: it uses the cluster as an SMB client does, and reports what works.

From the lowest layer up: samba_library and client talk to smbd; job, workers, findings and output are shared; routes,
shares, trials and failover do the steps, which main runs in that order.
"""
