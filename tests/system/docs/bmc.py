# SPDX-License-Identifier: GPL-3.0-or-later
"""bmc.py: a BMC for each node of a sandbox. OpenIPMI's simulator answers IPMI over LAN, and runs this file as its
`chassis_control` (ipmi_lan(5)), with the arguments NODE LOG `get power` or NODE LOG `set power 0|1`.

A node that is switched on stays in its firmware for the sandbox's --boot-delay, or until `sandbox start`."""
import contextlib
import os
import subprocess
import sys
from typing import Iterator

sys.path.insert(0, os.path.normpath(os.path.realpath(__file__) + "/../../../../tools/sandbox.d"))
import base                                                                     # noqa: E402

NETWORK = "10.77.0.10"      # and the node's number
USER, PASSWORD = "fence", "secret"
LAN_CONF = """name "{host}"
set_working_mc 0x20
startlan 1
  addr {address} 623
  priv_limit admin
  allowed_auths_admin md5
  guid {k:032x}
endlan
chassis_control "{control}"
user 2 true "{user}" "{password}" admin 10 md5
"""
COMMANDS = "mc_setbmc 0x20\nmc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02\nmc_enable 0x20\n"


class Controllers:
    def __init__(self, directory: str) -> None:
        self.directory, self.log = directory, directory + "/power"
        base.write(self.log, "")

    def switched(self) -> list[str]:
        """What they have done so far, as "fs3 off" and "fs3 on"."""
        return base.read(self.log).splitlines()

    @contextlib.contextmanager
    def running(self, k: int, host: str) -> Iterator[None]:
        """Outside the nodes, on their network"""
        outside, address, own = [base.SOURCE + "/tools/sandbox", "client"], f"{NETWORK}{k}", f"{self.directory}/{host}"
        os.mkdir(own)
        control = f"{sys.executable} -ESB {os.path.realpath(__file__)} {host} {self.log}"
        base.write(own + "/lan.conf", LAN_CONF.format(host=host, address=address, k=k, control=control, user=USER,
                                                      password=PASSWORD))
        base.write(own + "/commands", COMMANDS)
        base.ip(f"addr add {address}/24 dev br0\n", *outside)
        process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *outside, "ipmi_sim", "-n", "-s", own,
                                    "-c", own + "/lan.conf", "-f", own + "/commands"], stdin=subprocess.DEVNULL)
        try:
            yield
        finally:
            process.kill()
            process.wait()


def chassis_control(host: str, log: str, *words: str) -> None:
    is_on = base.request("state", host) != "off"
    if words == ("get", "power"):
        print(f"power:{int(is_on)}")
        return
    if words not in (("set", "power", "0"), ("set", "power", "1")):
        sys.exit(f"this BMC cannot {' '.join(words)}")
    wants_on = words[2] == "1"
    if wants_on != is_on:
        base.request("reboot" if wants_on else "off", host)
        with open(log, "a") as f:
            print(host, "on" if wants_on else "off", file=f)


if __name__ == "__main__":
    chassis_control(*sys.argv[1:])
