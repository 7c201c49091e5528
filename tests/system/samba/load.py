#!/usr/bin/python3 -EB
# SPDX-License-Identifier: GPL-3.0-or-later
"""load.py - a client that opens and closes files over SMB as fast as it can

  load.py --conf FILE --user NAME%PASSWORD --seconds S|--laps N [OPTIONS] //ADDRESS/SHARE...

  --file NAME        what is opened (load); with --own NAME.PID.NUMBER, another one for each client
  --files N          that many of them in turn
  --oplock           with a batch oplock
  --kind open        open and close a file that exists (default)
         durable, persistent   the same with such a handle, which the server has to grant
         create      create, close and delete it
         write       open, write 4 KiB, read them again and compare, close
         rename      give a file another name, and back the next time
         office, tree, logins   work as users do it, each client in a folder of its own: see users.py
  --laps N           end after so many operations; of users' work, after so many laps
  --pause            wait for a line of input before the work, and for another before cleaning up
  --keep-going       a lost connection is made again, for the whole time

A client for each share named, all at once. Prints "running" when all are connected, and in the end
one JSON object: how many, per second, the longest
that one took (with connecting again if it came to that), and the errors that were seen."""
import argparse, collections, json, math, os, struct, sys, time

import users
from smb_files import Files
from samba_client import Link, login    # of the sandbox, which smb_files.py knows the way to

READ_WRITE, DELETE, SHARE_ALL, OPEN_IF, DELETE_ON_CLOSE = 0x3, 0x10000, 7, 3, 0x1000
BATCH_OPLOCK = 0x6      # libsmb's create flags
DURABLE_V2, PERSISTENT = b"DH2Q", 2     # a create context and its flag: MS-SMB2 2.2.13.2.11, 2.2.14.2.12
ANSWER_S = 20


def connect(args, host, share):
    return login(args.conf, args.user, host, share, ANSWER_S)


def open_durable(conn, name, flags):
    """A handle that is not persistent is durable only with a batch oplock or a lease."""
    asked = [(DURABLE_V2, struct.pack("<II8x16s", 0, flags, os.urandom(16)))]
    fnum, _, contexts = conn.create_ex(name, CreateFlags=0 if flags else BATCH_OPLOCK, DesiredAccess=READ_WRITE,
                                       ShareAccess=SHARE_ALL, CreateDisposition=OPEN_IF, CreateContexts=asked)
    if not any(tag == DURABLE_V2 and struct.unpack("<II", data)[1] & PERSISTENT == flags for tag, data in contexts):
        raise SystemExit(f"the server has granted no {'persistent' if flags else 'durable'} handle")
    return fnum


def step(conn, args, name, number):
    if args.kind in ("durable", "persistent"):
        return conn.close(open_durable(conn, name, PERSISTENT if args.kind == "persistent" else 0))
    if args.kind == "rename":
        if number == 0:
            conn.savefile(name, b"")
        names = name, name + ".renamed"
        return conn.rename(*names if number % 2 == 0 else reversed(names))
    if args.kind == "create":
        fnum = conn.create(name, DesiredAccess=READ_WRITE | DELETE, ShareAccess=SHARE_ALL,
                           CreateDisposition=OPEN_IF, CreateOptions=DELETE_ON_CLOSE)
        return conn.close(fnum)
    fnum = conn.create(name, CreateFlags=BATCH_OPLOCK if args.oplock else 0, DesiredAccess=READ_WRITE,
                       ShareAccess=SHARE_ALL, CreateDisposition=OPEN_IF)
    if args.kind == "write":
        data = os.urandom(4096)
        conn.write(fnum, buffer=data, offset=0)
        if conn.read(fnum, 0, len(data)) != data:
            raise SystemExit("read something else than was written")
    return conn.close(fnum)


def client(args, unc, number, out, gate):
    """Writes a line when it is ready, and one with what it saw. With --pause it waits at the gate after each."""
    host, share = unc.strip("/").split("/")
    name = f"{args.file}.{os.getpid()}.{number}" if args.own or args.kind in users.KINDS else args.file
    count, laps, longest, when, errors = 0, 0, 0.0, 0.0, collections.Counter()
    # Not counted: what the first connection takes says nothing about the others
    user = users.KINDS[args.kind](lambda: Files(host, share, args.user), name) if args.kind in users.KINDS else None
    link = Link(lambda: connect(args, host, share), lambda error: errors.update([error.args[1]]))
    if not user:
        link.connected()
    print(file=out, flush=True)
    if args.pause and not os.read(gate, 1):
        return
    end = time.monotonic() + args.seconds
    last = begin = time.monotonic()

    def operate(conn):
        step(conn, args, name if args.files == 1 else f"{name}.{count % args.files}", count)

    while last < end and laps < args.laps:
        if user:
            count += user.lap()
        elif link.ask(operate, lambda: not args.keep_going or time.monotonic() >= end):
            count += 1
        elif not args.keep_going:
            break
        laps += 1
        now = time.monotonic()
        if now - last > longest:
            longest, when = now - last, last - begin
        last = now
    row = dict(unc=unc, count=count, per_second=round(count / (last - begin), 1), began=begin, ended=last,
               longest_ms=round(longest * 1000, 1), longest_at_s=round(when, 3), errors=errors)
    print(json.dumps(row), file=out, flush=True)
    if args.pause:
        os.read(gate, 1)
    if user:
        user.end()


def main():
    a = argparse.ArgumentParser(usage=__doc__)
    a.add_argument("--conf", required=True)
    a.add_argument("--user", required=True)
    amount = a.add_mutually_exclusive_group(required=True)
    amount.add_argument("--seconds", type=float, default=math.inf)
    amount.add_argument("--laps", type=int, default=math.inf)
    a.add_argument("--pause", action="store_true")
    a.add_argument("--file", default="load")
    a.add_argument("--files", type=int, default=1)
    a.add_argument("--own", action="store_true")
    a.add_argument("--kind", default="open",
                   choices=("open", "durable", "persistent", "create", "write", "rename", *users.KINDS))
    a.add_argument("--oplock", action="store_true")
    a.add_argument("--keep-going", action="store_true")
    a.add_argument("uncs", nargs="+")
    args = a.parse_args()
    pipes, gates = [], []
    for number, unc in enumerate(args.uncs):
        (r, w), (gate, opener) = os.pipe(), os.pipe()
        gates.append(opener)
        if os.fork() == 0:
            for opener in gates:
                os.close(opener)
            client(args, unc, number, os.fdopen(w, "w", closefd=False), gate)
            os._exit(0)
        os.close(w)
        pipes.append(os.fdopen(r))

    def hear_all() -> list[str]:
        lines = [p.readline() for p in pipes]
        return lines if all(lines) else sys.exit("load.py: a client died")

    def pause() -> None:
        if args.pause:
            sys.stdin.readline()
            for opener in gates:
                os.write(opener, b".")

    hear_all()
    print("running", flush=True)
    pause()
    rows = [json.loads(line) for line in hear_all()]
    print(json.dumps(dict(per_second=round(sum(x["per_second"] for x in rows), 1), clients=rows)), flush=True)
    pause()
    if any([os.wait()[1] for _ in pipes]):
        sys.exit("load.py: a client could not clean up")


if __name__ == "__main__":
    main()
