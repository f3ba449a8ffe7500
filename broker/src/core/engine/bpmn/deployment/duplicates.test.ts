/** Tests what the JSON of a deployment record says about repeated resources. */
import { expect, test } from 'vitest';
import { between, file, serviceTask } from '../../../model/testing/bpmn-xml.ts';
import { recordJson, recordOrigin } from '../../../protocol/record-json.ts';
import { OnePartition } from '../../testing/one-partition.suite.ts';

const DMN = `<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" id="r" name="r" namespace="x">
  <decision id="d" name="d"><literalExpression><text>1</text></literalExpression></decision></definitions>`;

test.each([
  ['processesMetadata', 'p.bpmn', file(between('work', serviceTask('work')))],
  ['decisionsMetadata', 'd.dmn', DMN],
  ['decisionRequirementsMetadata', 'd.dmn', DMN],
  ['formMetadata', 'f.form', '{"id":"f","components":[]}'],
  ['resourceMetadata', 'r.rpa', '{"id":"r"}'],
])('%s has `duplicate`, as in Zeebe, and `isDuplicate`', (member, name, text) => {
  const partition = new OnePartition();
  for (const duplicate of [false, true]) {
    partition.deploy(name, text);
    const { value } = JSON.parse(recordJson(partition.last('DEPLOYMENT')!, recordOrigin(0, 1, '')));
    expect(value[member]).toMatchObject([{ duplicate, isDuplicate: duplicate }]);
  }
});
