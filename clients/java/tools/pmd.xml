<?xml version="1.0" encoding="UTF-8"?>
<ruleset name="millrace" xmlns="http://pmd.sourceforge.net/ruleset/2.0.0">
  <description>The rules that PMD recommends, without those that contradict the style of this code.</description>
  <!-- Generated code. -->
  <exclude-pattern>.*/dev/millrace/api/.*</exclude-pattern>
  <rule ref="rulesets/java/quickstart.xml">
    <!-- Fields that several threads read are volatile on purpose. -->
    <exclude name="AvoidUsingVolatile" />
    <!-- Test servers listen on 127.0.0.1. -->
    <exclude name="AvoidUsingHardCodedIP" />
  </rule>
</ruleset>
