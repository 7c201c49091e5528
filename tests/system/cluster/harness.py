# SPDX-License-Identifier: GPL-3.0-or-later
"""harness.py: a sandbox for one test, and what tests do with it.

    with Cluster(3) as c:               # three nodes with Pacemaker, fencing and cotdb
        c.sh(1, "ctdb pnn")             # run in node1; its output; the test fails if it fails
        c.kill(3)
        c.wait("all active again", lambda: c.active(1, 2), 20)

A test calls its nodes 1, 2, ... or node1, node2, ...; the sandbox knows both. The hosts have names that
tell nothing of their ids (NAMES): in what a node prints, and in commands for it, stands c.name(3).

Every wait has a bound, and says what it waits for. A test that fails ends with the sentence of
what it expected. By hand a test runs without tests/run, too, in a SANDBOX_DIR of its own; with
SANDBOX_DIR set, the sandbox of a test that failed is left.
"""
import atexit, contextlib, json, os, pathlib, re, shlex, shutil, subprocess, sys, tempfile, time

import fix_claims

HERE = os.path.dirname(os.path.realpath(__file__))
SOURCE = os.path.normpath(HERE + "/../../..")
IS_OURS = "SANDBOX_DIR" not in os.environ
if IS_OURS:
    FOLDER = tempfile.mkdtemp(prefix="cotdb-test-")
    os.environ["SANDBOX_DIR"] = FOLDER + "/sandbox"

    @atexit.register
    def folder_remove():
        with contextlib.suppress(OSError):      # not empty: what is in it is for who looks at a failure
            os.rmdir(FOLDER)

sys.path.insert(0, SOURCE + "/tools/sandbox.d")

import base, build, daemon, main as tool                                               # noqa: E402

TOOL = SOURCE + "/tools/sandbox"
LOCK_FILE = base.LOCK_FILE
BEGIN = time.monotonic()
# Neither sorted nor by its number does a name come where the id does
NAMES = ("fs20 fs3 fs11 store.b fs1 archive fs02 nas-7 fs100 backup fs9 fs31 Gamma fs8 alpha fs17").split()
PATIENCE = 3    # the bounds of waits are those of an idle machine; a busy one may take this many times as long
DIED = range(124, 160)      # exit codes of timeout(1), and the shell's for a program that cannot start or gets a signal


def lock_on_host():
    """The recovery lock's file, as a test sees it from outside the nodes"""
    return base.load_conf()["fs"] + "/" + os.path.basename(LOCK_FILE)


def say(text):
    print(f"[{time.monotonic() - BEGIN:6.2f}] {text}", flush=True)


def expect(truth, text):
    if not truth:
        sys.exit("expected: " + text)
    say("ok: " + text)


def expect_equal(is_value, should, text):
    if is_value != should:
        sys.exit(f"expected: {text}: {should!r}, not {is_value!r}")
    say(f"ok: {text}")


def skip(reason):
    print(reason)
    sys.exit(77)


def controller_was_early() -> bool:
    """With the sandbox's short dc-deadtime, a node can become DC while its attrd still waits to reach the CIB. The
    controller of Pacemaker 2.1.5 then exits for good, and the node is fenced."""
    logs = pathlib.Path(base.SANDBOX).glob("nodes/*/var/log/pacemaker/pacemaker.log")
    return any(re.search(rb"crit: Could not update attribute #feature-set.*: Connection refused", log.read_bytes())
               for log in logs)


class Cluster:
    def __init__(self, n, *options):
        self.n, self.options = n, [*options]
        if "--names" not in options:
            self.options += ["--names", ",".join(NAMES[:n])]

    def __enter__(self):
        build.prepared()        # which may take long, unlike a cluster's start
        seconds = 600 if "--filesystem" in self.options else 200
        try:
            say(self.sandbox("up", str(self.n), *self.options, timeout=seconds).strip())
            if controller_was_early():
                say("retried: the cluster's start, because Pacemaker's controller was ready before its attrd")
                self.sandbox("down")
                say(self.sandbox("up", str(self.n), *self.options, timeout=seconds).strip())
        except base.NotRun as e:
            print(e)
            raise
        except (subprocess.TimeoutExpired, SystemExit) as e:
            if IS_OURS:
                self.sandbox("down")    # nobody else would
            sys.exit(f"expected: the sandbox is up within {seconds} s: {e}")
        return self

    def __exit__(self, kind, value, trace):
        if kind and not (kind is SystemExit and not value.code):
            self.dump()
            if not IS_OURS:
                return      # who named the folder looks at the sandbox, and ends it
        self.sandbox("down")

    def sandbox(self, *args, timeout=120):
        """A command of tools/sandbox. Those that only ask and wait run in this process, and have their own limits."""
        words = [*map(str, args)]
        if words[0] not in ("up", "down", "install", "exec", "client"):
            try:
                return tool.main(words[:])
            except (OSError, SystemExit) as e:
                sys.exit(f"sandbox {shlex.join(words)}: {e}")
        done = subprocess.run([TOOL, *words], stdin=-3, stdout=-1, stderr=-2, text=True, timeout=timeout)
        if done.returncode == base.NOT_RUN and words[0] == "up":
            raise base.NotRun(done.stdout.strip())
        if done.returncode:
            sys.exit(f"sandbox {shlex.join(words)}: {done.stdout}")
        return done.stdout

    def dump(self):
        """What a reader of a failed test wants to see."""
        print(f"--- {base.SANDBOX}/log", flush=True)
        subprocess.run(["tail", "-n", "30", base.SANDBOX + "/log"])
        for k in range(1, self.n + 1):
            node = self.node(k)
            print(f"--- node{k} ({node['name']}): {node['state']} {self.daemon(k)}", flush=True)
            subprocess.run(["tail", "-n", "15", f"{base.SANDBOX}/nodes/node{k}/var/log/cotdb.log"], stderr=-3)

    # ---- nodes: by number from 1 -----------------------------------------------------------------

    def node(self, k):
        """k may also be "storage", the machine of Ceph's servers."""
        return base.request("row", k) if k == "storage" else base.request("status")[k - 1]

    def name(self, k):
        """Its host name, which is its name in Pacemaker and cotdb, too."""
        return self.node(k)["name"]

    def alias(self, name):
        """nodeK for a host's name."""
        return next(f"node{n['number']}" for n in base.request("status") if n["name"] == name)

    def run(self, k, command, timeout=60):
        """Run a shell command in a node: the finished process. It may have died or never begun, so neither a failure
        nor the absence of some output proves anything: for these, use fails(), sh() or output()."""
        done = base.run_in(self.node(k), "sh", "-c", command, timeout=timeout)
        fix_claims.note_command(k, command, done.stdout)
        return done

    def sh(self, k, command, timeout=60):
        done = self.run(k, command, timeout)
        if done.returncode:
            sys.exit(f"node{k}: {command}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout

    def run_to_end(self, k, command, timeout=60):
        """Like run(), but the test fails unless the command has run and has chosen its exit code itself."""
        done = self.run(k, "echo\n" + command, timeout)     # nsenter exits with 1 if the node is off, as grep may
        if not done.stdout or done.returncode < 0 or done.returncode in DIED:
            sys.exit(f"node{k}: {command}: did not run to its end: exit code {done.returncode}\n"
                     f"{done.stdout}{done.stderr}")
        done.stdout = done.stdout[1:]
        return done

    def output(self, k, command, codes, timeout=60):
        """Like sh(), for a command that has to end with one of these exit codes."""
        done = self.run_to_end(k, command, timeout)
        if done.returncode not in codes:
            sys.exit(f"node{k}: {command}: exit code {done.returncode}, not in {codes}\n{done.stdout}{done.stderr}")
        return done.stdout

    def fails(self, k, command, timeout=60):
        """Whether the command reports a failure. If it dies or never runs, the test fails."""
        return self.run_to_end(k, command, timeout).returncode != 0

    def start(self, k, command):
        """Start a shell command in a node and go on: the running process."""
        return subprocess.Popen(base.enter(self.node(k), ["sh", "-c", command]), stdin=-1, stdout=-1,
                                stderr=-2, text=True, env=base.environment())

    def shared_file(self, name):
        """The host's path of /clusterfs/NAME."""
        return pathlib.Path(base.load_conf()["fs"], name)

    def copy_program(self, name, k, path):
        """A program of the build folder into a node."""
        shutil.copy(f"{build.BUILD}/{name}", f"{base.SANDBOX}/nodes/node{k}/root{path}")

    def kill(self, k, hold=False):
        self.sandbox("kill", f"node{k}", *["--hold"] * hold)

    def power_loss(self, *nodes):
        """Of these nodes, all at once; they stay off."""
        self.sandbox("kill", *[f"node{k}" for k in nodes], "--hold")

    def host_run(self, k):
        """The node's /run as the host sees it."""
        return f"{base.SANDBOX}/nodes/node{k}/run"

    def boots(self, k):
        return self.node(k)["boots"]

    def fencings(self):
        """[(who asked, node fenced)] as the sandbox saw them, each as nodeK."""
        asked = re.findall(r"^\S+ (\S+): (?:reboot|off|isolate) (\S+)", base.read(base.SANDBOX + "/log"), re.M)
        return [(self.alias(who), self.alias(whom)) for who, whom in asked if who != "host"]

    # ---- waiting -----------------------------------------------------------------------------------

    def wait(self, what, test, seconds, step=0.05):
        begin = time.monotonic()
        try:
            value = base.until(test, seconds * PATIENCE, what, step)
        except TimeoutError as e:
            sys.exit(f"expected: {e}")
        say(f"ok: {what} (after {time.monotonic() - begin:.2f} s)")
        return value

    def wait_rest(self, what, look, seconds, rest=2):
        """Wait until look() has said the same for so many seconds: what it says."""
        says, since = look(), time.monotonic()

        def rests():
            nonlocal says, since
            if (new := look()) != says:
                says, since = new, time.monotonic()
            return time.monotonic() - since >= rest
        self.wait(what, rests, seconds)
        return says

    def wait_active(self, *numbers, seconds=60):
        who = " ".join(f"node{k}" for k in numbers or range(1, self.n + 1))
        self.wait(f"{who} active in one generation", lambda: self.active(*numbers), seconds)

    def begin_without_others(self, *numbers):
        """A new cluster waits for all of its servers, until an admin has these begin."""
        def begun():
            if all((self.daemon(k) or {}).get("reason") == "first-start" for k in numbers):
                self.run(numbers[0], "cotdb begin")
            return self.active(*numbers)
        self.wait("the first start goes on without the others", begun, 60, 0.2)

    # ---- the daemon ----------------------------------------------------------------------------------

    def daemon(self, k):
        """What the supervisor of a node says (a dict), None when there is none."""
        node = self.node(k)
        return daemon.supervisor_says(node, timeout=2 * PATIENCE) if node["state"] == "on" else None

    def active(self, *numbers):
        rows = base.request("status")
        rows = [rows[k - 1] for k in numbers or range(1, self.n + 1)]
        return all(r["state"] == "on" for r in rows) and daemon.active_together(rows)

    def active_anew(self, k, engine_pid):
        """Active with another engine than that one: asked at once, for the supervisor may not have
        noticed yet that the old one is gone."""
        says = self.daemon(k)
        return says and says["state"] == "active" and says["engine_pid"] not in (0, engine_pid) and self.active()

    def generation(self, k):
        says = self.daemon(k)
        return says and says["generation"]

    def ctdb_nodes(self, k):
        """{pnn: flags} as `ctdb status` in a node prints them."""
        rows = re.findall(r"^pnn:(\d+) \S+\s+(\S+)", self.sh(k, "ctdb status"), re.M)
        return {int(pnn): flags for pnn, flags in rows}

    def writekey(self, k, db, key, value):
        self.sh(k, f"ctdb writekey {db} {shlex.quote(key)} {shlex.quote(value)}")

    def readkey(self, k, db, key):
        out = self.sh(k, f"ctdb readkey {db} {shlex.quote(key)}")
        found = re.search(r"Data: size:(\d+) ptr:\[(.*)\]", out, re.S)
        if not found:
            sys.exit(f"node{k}: ctdb readkey says {out!r}")
        return found.group(2)

    def expect_moves(self, *numbers, db="moves.tdb"):
        """A record moves between these nodes in turn, each sees what the one before wrote."""
        for k in numbers:
            self.sh(k, f"ctdb attach {db}")
        value = self.readkey(numbers[0], db, "key")
        for k in numbers + numbers[:1]:
            expect_equal(self.readkey(k, db, "key"), value, f"node{k} reads {value!r}")
            value = f"by node{k} at {time.monotonic():.3f}"
            self.writekey(k, db, "key", value)

    # ---- Pacemaker --------------------------------------------------------------------------------------
    # With its own tools, since a call of crmsh costs as much as twenty of them. The change is made in node `at`.
    # wait=True returns when Pacemaker has nothing left to do.

    def settle(self, at=1):
        self.sh(at, "crm_resource --wait", 300)

    def change(self, *commands, at=1, wait=False):
        self.sh(at, " && ".join(commands))
        if wait:
            self.settle(at)

    def configure(self, *statements, at=1, wait=False):
        """Adds resources and constraints, in as much of crmsh's syntax as tools/sandbox.d/cib.py knows."""
        daemon.configure([["configure", *shlex.split(text)] for text in statements], self.node(at))
        if wait:
            self.settle(at)

    def delete(self, *ids, **how):
        self.change(*(f"""cibadmin --delete --xpath '/cib/configuration//*[@id="{one}"]'""" for one in ids), **how)

    def make_voter(self, k, **how):
        """Excludes node k from all clones"""
        self.change(f"cibadmin --create -o constraints -X '<rsc_location id=\"l_votes_only{k}\" rsc-pattern=\"^c_\" "
                    f"node=\"{self.name(k)}\" score=\"-INFINITY\" resource-discovery=\"never\"/>'", **how)

    def set_attribute(self, name, value, *nodes, **how):
        self.change(*(f"crm_attribute --node {self.name(k)} --name {name} --update {value}" for k in nodes), **how)

    def standby(self, *nodes, **how):
        self.set_attribute("standby", "on", *nodes, **how)

    def online(self, *nodes, **how):
        self.set_attribute("standby", "off", *nodes, **how)

    def set_property(self, name, value, **how):
        self.change(f"crm_attribute --name {name} --update {value}", **how)

    def set_parameter(self, resource, name, value, **how):
        self.change(f"crm_resource -r {resource} --set-parameter {name} -v {shlex.quote(str(value))}", **how)

    def set_meta(self, resource, name, value, **how):
        """Such as maintenance, is-managed and failure-timeout."""
        self.change(f"crm_resource -r {resource} --meta --set-parameter {name} -v {value}", **how)

    def start_resource(self, resource, **how):
        self.set_meta(resource, "target-role", "Started", **how)

    def stop_resource(self, resource, **how):
        self.set_meta(resource, "target-role", "Stopped", **how)

    def set_monitor(self, resource, name, value, **how):
        """Its interval or timeout."""
        self.set_operation(resource, "monitor", name, value, **how)

    def set_operation(self, resource, operation, name, value, at=1, wait=False):
        op = self.sh(at, f"cibadmin --query --xpath \"//primitive[@id='{resource}']//op[@name='{operation}']\"")
        op_id = re.search(r' id="([^"]+)"', op)[1]
        self.change(f"""cibadmin --modify --xml-text '<op id="{op_id}" {name}="{value}"/>'""", at=at, wait=wait)

    def clean_up(self, resource=None, **how):
        self.change("crm_resource --cleanup" + (f" -r {resource}" if resource else ""), **how)

    def clone_on(self, k):
        """The nodes (as nodeK) where Pacemaker (asked in node k) says that cotdb is started."""
        out = self.sh(k, "crm_mon -1 --output-as=xml")
        return sorted(map(self.alias, re.findall(
            r'<resource id="p_cotdb"[^>]*role="Started"[^>]*failed="false"[^>]*>\s*<node name="([^"]+)"', out)))

    def failures(self, k):
        """Failed actions as crm_mon lists them: a dict of each one's attributes, the node as nodeK."""
        out = self.sh(k, "crm_mon -1 --output-as=xml")
        rows = [dict(re.findall(r'(\w+)="([^"]*)"', f)) for f in re.findall(r"<failure ([^>]*)>", out)]
        return [{**row, "node": self.alias(row["node"])} for row in rows]


def cotdb_check(c, k):
    """The text of a `cotdb check` that has come to its summary; it exits with 1 when it finds errors."""
    text = c.output(k, "cotdb check", (0, 1))
    if not re.search(r"\d+ errors?, \d+ warning", text):
        sys.exit(f"node{k}: cotdb check prints no summary:\n{text}")
    return text


def cotdb_status(c, k):
    """`cotdb status` as JSON; it exits with 3 when the node is not active."""
    return json.loads(c.run(k, "cotdb status --output-as=json").stdout)
