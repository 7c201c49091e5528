#!/usr/bin/python3 -SB
# SPDX-License-Identifier: GPL-3.0-or-later
"""A client of Samba's witness service (MS-SWN), by Samba's own bindings: uses one address, registers for it at
another one, and reconnects where it is told to, as Windows does.

    witness_client.py CONF USER%PASSWORD ADDRESS [stay]

Prints a line of JSON for each thing that happens, with its time; ends after the first notification. stay: it keeps
its connection."""
import contextlib
import json
import socket
import sys
import time

sys.path.append("/usr/lib/python3/dist-packages")
from samba import credentials, param                                            # noqa: E402
from samba.dcerpc import witness                                                # noqa: E402

conf, login, used, *options = sys.argv[1:]


def say(event, **details):
    print(json.dumps({"event": event, "time": time.time(), **details}), flush=True)


lp = param.LoadParm()
lp.load(conf)
creds = credentials.Credentials()
creds.guess(lp)
creds.set_username(login.split("%")[0])
creds.set_password(login.split("%")[1])
creds.set_kerberos_state(credentials.DONT_USE_KERBEROS)


def service(address):
    return witness.witness(f"ncacn_ip_tcp:{address}[spnego,sign]", lp, creds)


connection = socket.create_connection((used, 445), 10)
answer = service(used).GetInterfaceList()
rows = [answer.interfaces[i] for i in range(answer.num_interfaces)]
say("interfaces", list=[[i.ipv4, i.state, i.flags] for i in rows])
where = next(i.ipv4 for i in rows
             if i.flags & witness.WITNESS_INFO_WITNESS_IF and i.state == witness.WITNESS_STATE_AVAILABLE)
server = service(where)
handle = server.RegisterEx(witness.WITNESS_V2, rows[0].group_name, None, used, "client",
                           witness.WITNESS_REGISTER_NONE, 0)
say("registered", at=where)
answer = server.AsyncNotify(handle)
new = [a.ipv4 for a in answer.messages[0].addr] if answer.type == witness.WITNESS_NOTIFY_CLIENT_MOVE else None
say("notified", type=answer.type, new=new)
if new and "stay" not in options:
    socket.create_connection((new[0], 445), 10)
    connection.close()
    say("moved")
else:
    connection.settimeout(30)
    with contextlib.suppress(OSError):
        connection.recv(1)
