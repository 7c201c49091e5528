<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="stonith-enabled" value="false" id="cib-bootstrap-options-stonith-enabled"/>
        <nvpair name="no-quorum-policy" value="ignore" id="cib-bootstrap-options-no-quorum-policy"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <template id="t_cotdb" class="ocf" provider="cotdb" type="cotdbd">
        <operations>
          <op name="start" interval="0s" timeout="10s" id="t_cotdb-start-0s"/>
          <op name="stop" interval="0s" timeout="5s" on-fail="block" id="t_cotdb-stop-0s"/>
          <op name="monitor" interval="15s" role="Started" id="t_cotdb-monitor-15s"/>
        </operations>
      </template>
      <clone id="c_all">
        <meta_attributes id="c_all-meta_attributes">
          <nvpair name="globally-unique" value="true" id="c_all-meta_attributes-globally-unique"/>
          <nvpair name="clone-node-max" value="2" id="c_all-meta_attributes-clone-node-max"/>
          <nvpair name="notify" value="true" id="c_all-meta_attributes-notify"/>
          <nvpair name="promotable" value="true" id="c_all-meta_attributes-promotable"/>
        </meta_attributes>
        <group id="g_all">
          <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
            <instance_attributes id="fs-instance_attributes">
              <nvpair name="device" value="/dev/vdb" id="fs-instance_attributes-device"/>
              <nvpair name="directory" value="/clusterfs" id="fs-instance_attributes-directory"/>
              <nvpair name="fstype" value="gfs2" id="fs-instance_attributes-fstype"/>
            </instance_attributes>
          </primitive>
          <primitive id="p_cotdb" template="t_cotdb">
            <instance_attributes id="p_cotdb-instance_attributes">
              <nvpair name="port" value="70000" id="p_cotdb-instance_attributes-port"/>
              <nvpair name="socket" value="/run/ctdb/ctdbd.socket" id="p_cotdb-instance_attributes-socket"/>
              <nvpair name="allow_unfenced" value="true" id="p_cotdb-instance_attributes-allow_unfenced"/>
            </instance_attributes>
          </primitive>
        </group>
      </clone>
    </resources>
    <constraints/>
    <op_defaults>
      <meta_attributes id="op-options">
        <nvpair name="timeout" value="90s" id="op-options-timeout"/>
      </meta_attributes>
    </op_defaults>
  </configuration>
  <status/>
</cib>
