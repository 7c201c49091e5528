# SPDX-License-Identifier: GPL-3.0-or-later
"""What the addresses of doc/examples/cotdb.crm wait for, by the graphs of Pacemaker's scheduler. No cluster runs."""
import subprocess
import xml.etree.ElementTree as ET

import pytest

import harness  # noqa: F401
import cib
import smbd

NODES = "node1", "node2", "node3"
ADDRESSES = "p_ip1", "p_ip2"
START_ORDER = "order o_start Optional: c_smbd ( p_ip1 p_ip2 )"


class Model:
    """A CIB in a file, in which all nodes but node3 serve"""

    def __init__(self, directory, *statements):
        self.file, self.graph = directory / "cib.xml", directory / "graph.xml"
        self.tree = ET.fromstring(subprocess.check_output(["cibadmin", "--empty"]))
        self.tree.set("have-quorum", "1")
        ours = ET.fromstring(cib.xml([*smbd.crm_all({"pacemaker": True, "filesystem": None, "params": {}}),
                                      *(["configure", *text.split()] for text in statements)]))
        for section in ours:
            self.tree.find("configuration/" + section.tag).extend(section)
        ET.SubElement(self.tree.find(".//resources"), "primitive", {"class": "stonith"}, id="f", type="fence_dummy")
        for k, name in enumerate(NODES, 1):
            ET.SubElement(self.tree.find(".//nodes"), "node", id=str(k), uname=name)
        self.cold = self.transition("--node-up=node1", "--node-up=node2")
        self.set("smbd-p_smbd", 1, "node1", "node2")
        (self.home,) = self.transition().nodes("p_ip1", "start")
        self.other = "node2" if self.home == "node1" else "node1"

    def set(self, name, value, *nodes):
        for node in nodes:
            state = self.tree.find(f".//node_state[@uname='{node}']")
            if state.find("transient_attributes") is None:
                ET.SubElement(ET.SubElement(state, "transient_attributes", id=node), "instance_attributes", id=node)
            pairs = state.find("transient_attributes/instance_attributes")
            for old in pairs.findall(f"*[@name='{name}']"):
                pairs.remove(old)
            if value is not None:
                ET.SubElement(pairs, "nvpair", id=f"{node}-{name}", name=name, value=str(value))

    def transition(self, *options):
        self.file.write_bytes(ET.tostring(self.tree))
        subprocess.run(["crm_simulate", "-S", "-x", self.file, "-G", self.graph, "-O", f"{self.file}.new", *options],
                       check=True)
        self.tree = ET.parse(f"{self.file}.new").getroot()
        return Graph(ET.parse(self.graph))


class Graph:
    """An action is (resource, operation, node)"""

    def __init__(self, tree):
        self.names, self.inputs = {}, {}
        for synapse in tree.iter("synapse"):
            op = synapse.find("action_set/*")
            resource = op.find("primitive")
            if resource is not None:
                self.names[op.get("id")] = resource.get("id").split(":")[0], op.get("operation"), op.get("on_node")
            self.inputs[op.get("id")] = [one.get("id") for one in synapse.findall("inputs/trigger/*")]

    def nodes(self, *action):
        return sorted(name[2] for name in self.names.values() if name[:2] == action)

    def awaited_by(self, *action):
        (first,) = (k for k, name in self.names.items() if name == action)
        todo, seen = [first], set()
        while todo:
            new = set(self.inputs[todo.pop()]) - seen
            seen |= new
            todo += new
        return {self.names[k] for k in seen if k in self.names}

    def starts_awaited_by(self, *action):
        return {name for name in self.awaited_by(*action) if name[1] == "start"}


def test_a_cold_start(tmp_path):
    m = Model(tmp_path)
    assert m.cold.nodes("p_smbd", "start") == ["node1", "node2"]
    assert [m.cold.nodes(address, "start") for address in ADDRESSES] == [[], []]


@pytest.mark.parametrize("statements", [(), (START_ORDER,)], ids=["example", "start-order"])
def test_a_restart_on_the_old_node(tmp_path, statements):
    """The order of release 0.5 shows that the test sees a wait"""
    for failure in "p_smbd_monitor_10000", "p_fs_monitor_20000":
        m = Model(tmp_path, *statements)
        m.set("smbd-p_smbd", None, m.home)
        graph = m.transition(f"--op-inject={failure}@{m.home}=7")
        assert graph.nodes("p_smbd", "start") == [m.home]
        assert bool(graph.starts_awaited_by("p_ip1", "start", m.other)) == bool(statements)
        assert ("p_ip1", "stop", m.home) in graph.awaited_by("p_smbd", "stop", m.home)


@pytest.mark.parametrize("cause", ["standby", "shutdown", "loss"])
def test_a_node_leaves_while_another_joins(tmp_path, cause):
    m = Model(tmp_path, "location l_home p_ip2 inf: node3")
    if cause != "loss":
        m.set(cause, 1, m.home)
    graph = m.transition("--node-up=node3", *[f"--node-fail={m.home}"] * (cause == "loss"))
    assert graph.nodes("p_smbd", "start") == ["node3"] and "node3" not in graph.nodes("p_ip2", "start")
    assert graph.starts_awaited_by("p_ip1", "start", m.other) <= {("f", "start", m.other)}
    assert cause == "loss" or ("p_ip1", "stop", m.home) in graph.awaited_by("p_smbd", "stop", m.home)
    m.set("smbd-p_smbd", 1, "node3")
    assert m.transition().nodes("p_ip2", "start") == ["node3"]


@pytest.mark.parametrize("clone", ["c_smbd", "c_cotdb", "c_fs"])
def test_a_clone_is_stopped(tmp_path, clone):
    m = Model(tmp_path)
    ET.SubElement(m.tree.find(f".//clone[@id='{clone}']/meta_attributes"), "nvpair", id="stop", name="target-role",
                  value="Stopped")
    graph = m.transition()
    for address in ADDRESSES:
        (node,) = graph.nodes(address, "stop")
        assert (address, "stop", node) in graph.awaited_by("p_smbd", "stop", node)


def test_fewer_instances_than_nodes(tmp_path):
    """Such a clone heeds the scores of what is colocated with it, and the addresses' rules ban node3"""
    m = Model(tmp_path)
    ET.SubElement(m.tree.find(".//clone[@id='c_smbd']/meta_attributes"), "nvpair", id="most", name="clone-max",
                  value="2")
    assert not m.transition("--node-up=node3").nodes("p_smbd", "stop")
    m.set("standby", 1, m.home)
    assert m.transition().nodes("p_smbd", "start") == ["node3"]
