#!/bin/sh
# Guess: bpmn-auto-layout draws each sequence flow of a process. A flow names its source and its target, and the
#        elements <incoming> and <outgoing>, which say the same again, are optional in BPMN's schema.
# Fact:  without those elements it draws no flow at all, and puts the shapes into one column. It raises no error, and
#        the list of limits in its README does not name this.
# Why it matters: files that are written by hand or by a program need a layout most, and often lack these elements.
#        The flows stay in the file and an engine follows them, but the diagram shows loose boxes.
# Needs Node 20 and npm. Exit code 0: it still behaves so.
set -eu
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$folder" \
  bpmn-auto-layout@1.3.0 >/dev/null

cat >check.mjs <<'CODE'
import { layoutProcess } from 'bpmn-auto-layout';
const full = `<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" id="orders"
    targetNamespace="http://example.com/">
  <process id="order" isExecutable="true">
    <startEvent id="start"><outgoing>to-pack</outgoing></startEvent>
    <sequenceFlow id="to-pack" sourceRef="start" targetRef="pack"/>
    <task id="pack"><incoming>to-pack</incoming><outgoing>to-end</outgoing></task>
    <sequenceFlow id="to-end" sourceRef="pack" targetRef="end"/>
    <endEvent id="end"><incoming>to-end</incoming></endEvent>
  </process>
</definitions>`;
const draw = async (name, xml) => {
  const result = await layoutProcess(xml);
  const count = (tag) => result.split(`<${tag} `).length - 1;
  const centres = [...result.matchAll(/Bounds x="(\d+)" y="\d+" width="(\d+)"/g)].map(([, x, width]) => +x + width / 2);
  const counts = [count('sequenceFlow'), count('bpmndi:BPMNEdge'), new Set(centres).size];
  console.log(`${name}: flows ${counts[0]}, arrows ${counts[1]}, columns ${counts[2]}`);
  return counts.join();
};
console.log('bpmn-auto-layout 1.3.0');
const withThem = await draw('with incoming and outgoing', full);
const without = await draw('without them', full.replace(/<(incoming|outgoing)>.*?<\/\1>/g, ''));
process.exit(withThem === '2,2,3' && without === '2,0,1' ? 0 : 1);
CODE
node check.mjs
