# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_files.py: files of exports that a seed decides, as admins write them and with their slips"""
import re

from ganesha import CLIENTS, DIRECTORIES

ACCESS = {"Access_Type": ["RW", "RW", "RO", "None", "MDONLY", '"rw"'],
          "Squash": ["root_squash", "No_Root_Squash", "none", "All", "rootid"],
          "SecType": ["sys", "sys", "none, sys", "krb5p", '"sys", krb5', "none"],
          "PrivilegedPort": ["true", "no"],
          "Anonymous_Uid": ["1234", "-2", "0x10"],
          "Anonymous_Gid": ["77", "010"],
          "Protocols": ["4", "3, 4", "NFSv4", "4", "3"],
          "Transports": ["TCP", "UDP, TCP"],
          "Delegations": ["None", "RW"]}
CACHING = {"Attr_Expiration_Time": ["0", "60", "-1"]}
EXPORT = {"MaxRead": ["65536"], "Disable_ACL": ["TRUE"], "Trust_Readdir_Negative_Cache": ["true"]}
HOSTS = [CLIENTS[0], "127.0.0.0/24", "127.0.0.0/8", "*", f"192.0.2.7, {CLIENTS[1]}", "2001:db8::/32", "127.0.1.*",
         "@group"]
BLOCKS = {"NFS_CORE_PARAM": {"Protocols": ["4", "3, 4"], "Enable_NLM": ["false"], "Enable_RQUOTA": ["no"],
                             "mount_path_pseudo": ["true"], "RPC_Max_Connections": ["2000"], "NFS_Port": ["2049"]},
          "NFSv4": {"Graceless": ["true"], "Minor_Versions": ["0, 1, 2", "1"], "Lease_Lifetime": ["20"],
                    "Only_Numeric_Owners": ["true"]},
          "MDCACHE": {"Dir_Chunk": ["0", "128"], "Entries_HWMark": ["50000"]},
          "CacheInode": {"NParts": ["1"]},
          "PSEUDOFS": {"Filesystem_Id": ["7.7"], "SecType": ["sys", "sys, krb5"], "PrivilegedPort": ["true", "no"]}}
SLIPS = [";", "}", "{", "=", ",", '"', "'", "#", "ReadWrite", "99999999999", "-1", "1", "true", "/", "/a", "1.1", "sys",
         "127.0.0.0/33", "127.0.0.256", "127.0.0.0/0", "::1/128", "127.0.0.0/255.0.0.0", '"*"', "/a+b", "*(rw)", "'RO'",
         "Squash = All;", "Export_Id = 1;", "Sec_Type = krb5;", "CLIENT { Access_Type = RW; }", "\u00a0", "\r\n"]


def settings(random, table, share):
    return [f"{name} = {random.choice(values)};" for name, values in table.items() if random.random() < share]


def block(random, name, lines):
    random.shuffle(lines)
    between = random.choice([" ", "\n\t", " # a { comment\n\t", "\r\n"])
    return f"{name} {{{between}{between.join(lines)}{between}}}\n"


def clients(random, most):
    return [block(random, "CLIENT", [f"Clients = {random.choice(HOSTS)};", *settings(random, ACCESS, 0.2)])
            for _ in range(random.randint(0, most))]


def generated(random, fs):
    blocks = [block(random, name, settings(random, table, 0.5))
              for name, table in BLOCKS.items() if random.random() < 0.3]
    for _ in range(random.choice([0, 1, 1, 1, 2])):
        blocks.append(block(random, "EXPORT_DEFAULTS",
                            settings(random, ACCESS | CACHING, 0.4) + clients(random, random.randint(0, 1))))
    for number, name in enumerate(DIRECTORIES, 1):
        lines = settings(random, ACCESS | CACHING | EXPORT, 0.15) + clients(random, 2)
        if random.random() < 0.5 and not any(line.startswith("Access_Type") for line in lines):
            lines.append("Access_Type = RW;")
        path = random.choice(["{}", '"{}"', "{}/"]).format(fs / name)
        blocks.append(block(random, random.choice(["EXPORT", "Export"]), [
            f"Export_Id = {number};", f"Path = {path};", f"Pseudo = /{name};", "FSAL { Name = VFS; }", *lines]))
    random.shuffle(blocks)
    return "".join(blocks)


def damaged(random, text):
    """One word, sign or setting is missing, repeated, replaced or added. A path stays one of the test's, or is lost."""
    kind = random.choice([r"[{};]", r"\w+ = [^;]*;", r"(?<== )[^;/]+(?=;)", r"(?<== )[^;/]+(?=;)", r"\b\w+(?= [={])"])
    found = random.choice(list(re.finditer(kind, text)))
    slip = random.choice(SLIPS)
    instead = random.choice(["", found[0] + " " + found[0], slip, slip, found[0] + " " + slip, found[0] + "x"])
    return text[:found.start()] + instead + text[found.end():]
