<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="2" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair name="stonith-enabled" value="true" id="cib-bootstrap-options-stonith-enabled"/>
        <nvpair name="no-quorum-policy" value="stop" id="cib-bootstrap-options-no-quorum-policy"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node1"/>
      <node id="2" uname="node2"/>
    </nodes>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_xvm">
        <instance_attributes id="fencing-instance_attributes">
          <nvpair name="pcmk_host_list" value="node1 node2" id="fencing-instance_attributes-pcmk_host_list"/>
        </instance_attributes>
      </primitive>
      <clone id="c_cotdb">
        <meta_attributes id="c_cotdb-meta_attributes">
          <nvpair name="interleave" value="true" id="c_cotdb-meta_attributes-interleave"/>
        </meta_attributes>
        <primitive id="p_cotdb" class="ocf" provider="cotdb" type="cotdbd">
          <instance_attributes id="p_cotdb-instance_attributes">
            <nvpair name="recovery_lock" value="/clusterfs/.cotdb.lock" id="p_cotdb-instance_attributes-recovery_lock"/>
          </instance_attributes>
          <operations>
            <op name="start" interval="0s" timeout="60s" id="p_cotdb-start-0s"/>
            <op name="stop" interval="0s" timeout="60s" id="p_cotdb-stop-0s"/>
            <op name="monitor" interval="10s" timeout="20s" on-fail="fence" id="p_cotdb-monitor-10s"/>
          </operations>
          <meta_attributes id="p_cotdb-meta_attributes">
            <nvpair name="failure-timeout" value="30s" id="p_cotdb-meta_attributes-failure-timeout"/>
          </meta_attributes>
        </primitive>
      </clone>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
