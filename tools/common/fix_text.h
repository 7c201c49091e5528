/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fix_text.h: how a printed fix changes Pacemaker's configuration. Pacemaker's own programs are there with either shell, and
 * keep their options, while crmsh has deprecated `node online` and `node ready`. So a shell is only for what would take an
 * admin several lines of XML.
 */
#ifndef COTDB_FIX_TEXT_H
#define COTDB_FIX_TEXT_H

/*
 * The resource's id follows each of these. For a clone and its primitive, crm_resource changes the meta attribute on the
 * primitive if it is set there, and otherwise on the clone (find_matching_attr_resources(), Pacemaker 2.1.5 to 3.0).
 */
#define FIX_SET_META(name, value)      "crm_resource --meta -p " name " -v " value " -r "
#define FIX_DELETE_META(name)	       "crm_resource --meta -d " name " -r "
#define FIX_SET_PARAMETER(name, value) "crm_resource -p " name " -v " value " -r "
#define FIX_START		       FIX_SET_META("target-role", "Started")
#define FIX_STOP		       FIX_SET_META("target-role", "Stopped")

#define FIX_SET_PROPERTY(name, value) "crm_attribute --name " name " --update " value
/*
 * A format for the node. `crm node standby NODE reboot` writes into the CIB's status itself (do_standby() of crmsh 4.4),
 * so pacemaker-attrd sees no change in the deletion, and only its refresh removes that attribute.
 */
#define FIX_END_STANDBY "crm_standby --delete --node %s && attrd_updater --refresh"
/* The node's name follows this */
#define FIX_END_MAINTENANCE "crm_attribute --delete --name maintenance --node "
/* A format for the resource and the node */
#define FIX_CLEAN_UP "crm_resource --cleanup -r %s --node %s"

/* Whether the PATH has that program */
bool command_exists(const char *name);
/* The commands of the shell that is installed. With both or neither: "CRM; with pcs: PCS". The caller frees the result. */
char *fix_for_shell(const char *crm, const char *pcs);

#endif
