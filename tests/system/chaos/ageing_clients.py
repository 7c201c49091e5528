# SPDX-License-Identifier: GPL-3.0-or-later
"""ageing_clients.py USER%PASSWORD ADDRESS...: an SMB client for each address, whose work never repeats itself

It runs on the nodes' network. For each line of its input it prints how many jobs each client has done, and it ends with
its input. A job makes a new file, of which most are deleted again, and locks a byte of a file that all clients use.
After some jobs a client drops its connection, with a file open, and logs in anew."""
import contextlib, itertools, os, sys, threading, time

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3                                                                     # noqa: E402

SHARE, JOBS_PER_LOGIN, PAUSE_S, ANSWER_S = "share", 20, 0.1, 60
DELETE, DELETE_ON_CLOSE = 0x10000, 0x1000
KEEP_EVERY = 4          # a deleted file's inode is used again, and with it the key of its record


class Client(threading.Thread):
    def __init__(self, login, address, byte):
        super().__init__(daemon=True)
        self.login, self.address, self.byte = login, address, byte
        self.numbers, self.done = itertools.count(), 0

    def job(self, smb):
        """The first status that is not success"""
        number = next(self.numbers)
        status, new = smb.open(f"{self.address}-{number}", smb3.SHARE_NONE, smb3.READ_AND_WRITE | DELETE,
                               DELETE_ON_CLOSE if number % KEEP_EVERY else 0)
        if status := status or smb.write(new, 0, b"x") or smb.close(new):
            return status
        status, common = smb.open("common", smb3.SHARE_ALL)
        return status or smb.lock(common, self.byte) or smb.lock(common, self.byte, smb3.UNLOCK) or smb.close(common)

    def session(self, smb):
        for _ in range(JOBS_PER_LOGIN):
            if self.job(smb):
                return
            self.done += 1
            time.sleep(PAUSE_S)
        smb.open("common", smb3.SHARE_ALL)

    def run(self):
        while True:
            if smb := smb3.logged_in(lambda: smb3.Connection(self.address), self.login, SHARE, answer_s=ANSWER_S):
                with contextlib.suppress(OSError), smb.socket:
                    self.session(smb)
            time.sleep(5 * PAUSE_S)


def main(login, *addresses):
    clients = [Client(login, address, byte) for byte, address in enumerate(addresses)]
    for client in clients:
        client.start()
    for _ in sys.stdin:
        print(*(client.done for client in clients), flush=True)


main(*sys.argv[1:])
