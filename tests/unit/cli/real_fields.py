# SPDX-License-Identifier: GPL-3.0-or-later
"""real_fields.py - the fields that the engine, the supervisor, the survey and gather.c really write

field.h reads a missing field as a default, because the daemon may be of another release. So a wrong name fails nothing
by itself, and the tests compare what they type, and what the tools read, with the output of ./facts.

A field is named by its place in the facts of `cotdb health`, such as "status.nodes[].pnn"."""
import functools
import json
import os
import pathlib
import re
import subprocess
import tempfile

SOURCE = pathlib.Path(__file__).resolve().parents[3]
STATES = "serving", "troubled", "down"
TYPES = {dict: "object", list: "list", str: "text", int: "number", bool: "bool"}
READABLE = {"field": set(TYPES.values()), "field_text": {"text", "number"}, "field_is": {"text", "number"},
            "field_number": {"number"}, "field_bool": {"bool"}, "field_count": {"list"}, "field_at": {"list"},
            "field_find": {"list"}}
STOPPED = "".join(f"""<lrm_resource id="{name}"><lrm_rsc_op operation="stop" call-id="1" rc-code="0" op-status="0"
                      last-rc-change="1"/></lrm_resource>""" for name in ("p_cotdb", "p_smbd", "p_ip"))
DEGRADED = "".join(f"""<lrm_resource id="{name}">
    <lrm_rsc_op operation="monitor" interval="1" call-id="2" rc-code="0" last-rc-change="{ok_s}"/>
    <lrm_rsc_op operation="monitor" interval="1" call-id="2" rc-code="190" last-rc-change="5" exit-reason="full"/>
    </lrm_resource>""" for name, ok_s in (("p_cotdb", 4), ("p_smbd", 6))) + """<lrm_resource id="p_events">
    <lrm_rsc_op operation="start" call-id="3" rc-code="1" last-rc-change="5" exit-reason="no"/></lrm_resource>"""
CIB = f"""<cib><configuration><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/></nodes><resources>
    <clone id="c_cotdb"><primitive id="p_cotdb" class="ocf" provider="cotdb" type="cotdbd"/></clone>
    <clone id="c_smbd"><primitive id="p_smbd" class="ocf" provider="cotdb" type="smbd">
      <instance_attributes><nvpair name="winbindd" value="true"/></instance_attributes></primitive></clone>
    <primitive id="p_ip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes><nvpair name="ip" value="192.0.2.210"/></instance_attributes></primitive>
    <clone id="c_events"><primitive id="p_events" class="ocf" provider="cotdb" type="events"/></clone>
    <primitive id="p_old" class="ocf" provider="heartbeat" type="Filesystem">
      <instance_attributes><nvpair name="directory" value="/old"/></instance_attributes></primitive>
  </resources><constraints><rsc_location id="l_old" rsc="p_old" node="node2" score="-INFINITY"/></constraints>
  </configuration><status><node_state id="1" uname="node1" crmd="online" join="member">
    <lrm><lrm_resources>{STOPPED}</lrm_resources></lrm></node_state>
    <node_state id="2" uname="node2" crmd="online"><lrm><lrm_resources>{DEGRADED}</lrm_resources></lrm></node_state>
  </status></cib>"""


def with_setup(cib, value):
    """While `cotdb setup` is unfinished"""
    return cib.replace("<nodes>", f"""<crm_config><cluster_property_set id="cotdb-setup">
        <nvpair name="cotdb-setup-unfinished" value="{value}"/></cluster_property_set></crm_config><nodes>""")


@functools.lru_cache(maxsize=None)
def facts(state, cib=None):
    with tempfile.TemporaryDirectory() as directory:
        own = with_setup(CIB, "true") if state == "troubled" else CIB.replace(DEGRADED, "")
        pathlib.Path(directory, "cib").write_text(cib or own)
        return json.loads(subprocess.check_output([os.path.abspath("tests/unit/cli/facts"), state], cwd=directory))


def plain(place):
    """A peer's status is a status, published findings are findings, and some members are named by data"""
    place = re.sub(r"^serving\[\]\.findings\b", "findings", re.sub(r"^peers\[\]", "status", place.lstrip(".")))
    place = re.sub(r"^(serving\[\]\.other_connections)\..*", r"\1.*", place)     # an address has dots
    return re.sub(r"^(files|serving\[\]\.(?:settings|users|groups|scope\.(?:groups|gids|forced)|"
                  r"agreement\.(?:unsettled|settled_groups)|cache_lag\.overdue|digests\.globals|"
                  r"shares\[\]\.(?:names|paths)))\.[^.]*",
                  r"\1.*", place)


def fields_of(value, place=""):
    """(field, type) of the value and of all that is in it; the type of null is None"""
    if place:
        yield plain(place), None if value is None else TYPES[type(value)]
    for name, member in value.items() if isinstance(value, dict) else ():
        yield from fields_of(member, f"{place}.{name}")
    for element in value if isinstance(value, list) else ():
        yield from fields_of(element, place + "[]")


def types_of(all_facts):
    """{field: type}; None if it is always null"""
    types = {}
    for one in all_facts:
        for field, kind in fields_of(one):
            assert kind is None or types.get(field) in (None, kind), f"{field} is {kind}, and also {types[field]}"
            types[field] = kind or types.get(field)
    return types


@functools.lru_cache(maxsize=None)
def written():
    return types_of(map(facts, STATES))


def check(made_up):
    """Each field of these facts is really written, and has its real type or is null"""
    for field, kind in fields_of(made_up):
        assert field in written(), f"the test has {field}, which no program writes"
        assert kind in (None, written()[field]), f"the test has {field} as {kind}, but it is {written()[field]}"


def source_of(*patterns):
    """{file: its text}"""
    assert all(any(SOURCE.glob(pattern)) for pattern in patterns), f"no such files: {patterns}"
    return {file.relative_to(SOURCE): file.read_text() for pattern in patterns for file in SOURCE.glob(pattern)}


def literals(functions, text):
    """(function, string) of each call whose second argument is a string"""
    return set(re.findall(rf'\b({functions})\((?=(?:[^(),]|\((?:[^()]|\([^()]*\))*\))+,\s*"([^"]*)"\s*[,)])', text))


def paths_read(text):
    return literals("|".join(READABLE), text)


def read_by(form, all_facts):
    """The output of ./judge, and (function, place of the object, path) of all that it has read"""
    with tempfile.NamedTemporaryFile("r") as reads:
        output = subprocess.check_output(["./tests/unit/cli/judge", form, reads.name], text=True,
                                         input="".join(json.dumps(one) + "\n" for one in all_facts))
        return output, {tuple(line[:-1].split("\t")) for line in set(reads)}


def check_reads(reads, sources, reports=(), never_there=frozenset()):
    """All that was read exists at that place with a type that fits, and each path in the sources was read"""
    types = {**written(), **types_of({"report": report} for report in reports)}
    wrong = {(plain(f"{place}.{path}"), function) for function, place, path in reads
             if place != "-" and types.get(plain(f"{place}.{path}")) not in READABLE[function]}
    unknown = sorted(one for one in wrong if one[0] not in never_there)
    assert not unknown, f"read, but not written, or with another type: {unknown}"
    assert never_there <= dict(wrong).keys(), f"excepted in vain: {never_there - dict(wrong).keys()}"
    tried = {path for _, _, path in reads}
    untried = sorted((str(file), path) for file, text in sources.items() for _, path in paths_read(text)
                     if path not in tried)
    assert not untried, f"no case makes the tool read these: {untried}"
