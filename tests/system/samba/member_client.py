# SPDX-License-Identifier: GPL-3.0-or-later
"""member_client.py ADDRESS HOST SHARES FILES USER...: prints as JSON what each user may do, by NTLM and by Kerberos.

It runs outside the nodes, in a mount namespace of its own, in which it lets HOST stand for ADDRESS. SHARES and FILES
are lists with commas. A USER is NAME for the domain, or ./NAME for one of the server's own, who has no ticket."""
import json
import subprocess
import sys
import tempfile

from samba import NTSTATUSError, credentials
from samba.dcerpc import security
from samba.samba3 import libsmb_samba_internal as libsmb, param

from same_access import outcome

DOMAIN, REALM, PASSWORD = "AD", "AD.TEST", "Secret-12345"      # as in directory.py, which needs the harness
WAYS = {"ntlm": credentials.DONT_USE_KERBEROS, "kerberos": credentials.MUST_USE_KERBEROS}


def account_of(settings, host, user, way):
    account = credentials.Credentials()
    account.guess(settings)
    account.set_username(user.removeprefix("./"))
    account.set_domain(host.split(".")[0].upper() if user.startswith("./") else DOMAIN)
    if not user.startswith("./"):
        account.set_realm(REALM)
    account.set_password(PASSWORD)
    account.set_kerberos_state(WAYS[way])
    return account


def share_try(settings, account, host, share, files, new):
    try:
        tree = libsmb.Conn(host, share, settings, account)
    except NTSTATUSError as error:
        return {"connect": str(error.args[1])}

    def opens(name, access):
        return outcome(lambda: tree.close(tree.create(name, DesiredAccess=access)))

    return {"connect": "ok",
            "create": outcome(lambda: tree.savefile(new, b"new")),
            "privilege": opens("public", security.SEC_FLAG_SYSTEM_SECURITY | security.SEC_FILE_READ_DATA),
            **{"read " + name: opens(name, security.SEC_FILE_READ_DATA) for name in files},
            **{"write " + name: opens(name, security.SEC_FILE_WRITE_DATA) for name in files}}


def main(address, host, shares, files, *users):
    with tempfile.NamedTemporaryFile("w") as hosts:
        print(address, host, file=hosts, flush=True)
        subprocess.run(["mount", "--bind", hosts.name, "/etc/hosts"], check=True)
    settings = param.get_context()
    settings.load("/dev/null")
    # Samba caches HOST's address there, and other tests let it stand for another
    cache = tempfile.TemporaryDirectory()
    settings.set("lock directory", cache.name)
    answers = {}
    for user in users:
        for way in ["ntlm"] if user.startswith("./") else WAYS:
            account = account_of(settings, host, user, way)
            for share in shares.split(","):
                new = f"new-{user.removeprefix('./')}-{way}-{share}"
                for action, answer in share_try(settings, account, host, share, files.split(","), new).items():
                    answers[f"{user} by {way} [{share}] {action}"] = answer
    print(json.dumps(answers))


if __name__ == "__main__":
    main(*sys.argv[1:])
