import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { auditRules } from '../../../apiserver/audit/rules.ts';
import { parseRequest } from '../../../apiserver/filters/request-info.ts';
import { ConfigFileError } from '../../../apiserver/scheme/config-file.ts';

const of = (rules: string, more = ''): string =>
  `{kind: Policy, apiVersion: audit.k8s.io/v1, ${more} rules: [${rules}]}`;
const bob = { name: 'bob', uid: '', groups: ['devs'], extra: {} };

describe('the rules of an audit policy', () => {
  const rows: readonly (readonly [rule: string, request: string, fits: boolean])[] = [
    ['users: [bob]', 'GET /api/v1/pods', true],
    ['users: [eve]', 'GET /api/v1/pods', false],
    ['userGroups: [ops, devs]', 'GET /version', true],
    ['verbs: [list]', 'GET /api/v1/pods', true],
    ['verbs: [watch]', 'GET /api/v1/pods', false],
    ['resources: [{group: "", resources: [pods]}]', 'GET /api/v1/namespaces/a/pods/x', true],
    ['resources: [{group: "", resources: [pods]}]', 'GET /api/v1/namespaces/a/pods/x/log', false],
    ['resources: [{group: "", resources: [pods/log]}]', 'GET /api/v1/namespaces/a/pods/x/log', true],
    ['resources: [{group: "", resources: ["pods/*"]}]', 'GET /api/v1/namespaces/a/pods/x/log', true],
    ['resources: [{group: "*", resources: ["*/scale"]}]', 'GET /apis/apps/v1/namespaces/a/deployments/x/scale', true],
    ['resources: [{group: "", resources: ["*"]}]', 'GET /apis/apps/v1/namespaces/a/deployments/x', false],
    ['resources: [{group: apps}]', 'GET /apis/apps/v1/namespaces/a/deployments/x', true],
    ['resources: [{group: "", resources: [pods], resourceNames: [z]}]', 'GET /api/v1/namespaces/a/pods/x', false],
    ['namespaces: [a]', 'GET /api/v1/namespaces/a/pods', true],
    ['namespaces: [""]', 'GET /api/v1/nodes', true],
    ['namespaces: [a]', 'GET /version', false],
    ['nonResourceURLs: ["/healthz*"]', 'GET /healthz/etcd', true],
    ['nonResourceURLs: ["/healthz"]', 'GET /healthz/etcd', false],
    ['nonResourceURLs: ["*"]', 'GET /api/v1/pods', false],
  ];
  for (const [rule, request, fits] of rows) {
    it(`${rule} ${fits ? 'fits' : 'does not fit'} ${request}`, () => {
      const [method = '', path = ''] = request.split(' ');
      const info = parseRequest(method, path, new URLSearchParams()).info;
      assert.equal(auditRules(of(`{level: Request, ${rule}}`))(info, bob).level, fits ? 'Request' : 'None');
    });
  }

  it('the first match applies, together with the policy-wide settings', () => {
    const more = 'omitStages: [RequestReceived], omitManagedFields: true,';
    const text = '{level: Metadata, omitStages: [Panic], omitManagedFields: false}, {level: Request}';
    const rule = auditRules(of(text, more))(parseRequest('GET', '/version', new URLSearchParams()).info, undefined);
    assert.deepEqual(rule, {
      level: 'Metadata',
      omitStages: ['RequestReceived', 'Panic'],
      omitManagedFields: false,
    });
  });

  const bad: readonly (readonly [policy: string, why: string | RegExp])[] = [
    [of(''), 'loaded illegal policy with 0 rules'],
    [
      of('{level: All}'),
      'rules[0].level: Unsupported value: "All": supported values: "None", "Metadata", "Request", "RequestResponse"',
    ],
    [of('{}'), 'rules[0].level: Required value'],
    [
      of('{level: None, omitStages: [Done]}'),
      /^rules\[0\].omitStages\[0\]: Invalid value: "Done": allowed stages are Request/,
    ],
    [
      of('{level: None, nonResourceURLs: ["healthz", "/a*b"]}'),
      /must begin with a '\/' character.*must be the final character/,
    ],
    [
      of('{level: None, nonResourceURLs: ["/a"], namespaces: [x]}'),
      /cannot apply to both regular resources and non-resource URLs$/,
    ],
    [of('{level: None, resources: [{group: apps/v1}]}'), /^rules\[0\].resources.group: Invalid value: "apps\/v1"/],
    [
      '{kind: Policy, apiVersion: audit.k8s.io/v1beta1}',
      'no kind "Policy" is registered for version "audit.k8s.io/v1beta1"',
    ],
  ];
  for (const [policy, why] of bad)
    it(`${policy} is rejected`, () =>
      assert.throws(
        () => auditRules(policy),
        (error) =>
          error instanceof ConfigFileError &&
          (typeof why === 'string' ? error.message === why : why.test(error.message)),
      ));

  it('unknown fields have no effect and are reported', () => {
    const faults: string[] = [];
    auditRules(of('{level: None, stage: x}'), (fault) => faults.push(fault));
    assert.deepEqual(faults, ['unknown field "rules[0].stage"']);
  });
});
