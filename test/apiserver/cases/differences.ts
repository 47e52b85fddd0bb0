import type { RecordedRelease } from './recorded.ts';

type Titles = Readonly<Record<string, readonly string[]>>;

const IN_ALL: Titles = {
  'apiextensions/custom-resource': ['create apiVersion="case-parts.io/v9"'],
  'apiextensions/custom-resource-definition': [
    'base',
    'create metadata.name="gadgets.case-new.io" spec.group="case-new.io" without spec.versions',
    'create metadata.name="gadgets.case-new.io" spec.group="case-new.io" spec.versions[0].subresources={"status":{}} spec.versions[0].schema.openAPIV3Schema={"type":"object","maxProperties":5}',
  ],
  'apiextensions/definition-rules': ['base'],
  'cel/mistakes': [
    'self.l[]',
    'self.s.size(,)',
    '? 1 : 2',
    'self.b ? 1 : 2 : 3',
    '-',
    '!',
    '*',
    "'\\q'",
    "'\\x4'",
    "'\\u12'",
    "'\\400'",
    "'''a",
    "b'''",
    'self',
    '{self.l: 1}',
    '{null: 1}',
  ],
};

/**
 * Cases in which Keelson responds differently from the real server, by release and table. The reasons are in
 * contributing/differences.md.
 */
export const KNOWN_DIFFERENCES: Readonly<Record<RecordedRelease, Titles>> = {
  '1.36': {
    ...IN_ALL,
    'apply/random-custom': ['random 18'],
    'cel/costs': ['duration(dyn(5))'],
    'cel/functions': ['lists.range(-1)'],
    'cel/values': ['duration(dyn(5))', "'abc'.indexOf('', 10)", "'abc'.lastIndexOf('', 10)"],
    'core/pod-template': ['create template.spec.volumes=[{"name":"a","image":{}}]'],
    'storage/volume-attachment': [`status status={"attached":false,"detachError":{"message":"${'x'.repeat(1025)}"}}`],
  },
  '1.37': {
    ...IN_ALL,
    'apply/random-custom': ['random 10', 'random 37', 'random 41', 'random 48', 'random 73'],
    'storage/csi-node': [
      'base',
      'PATCH /{name}?dryRun=All strategic {"spec":{"drivers":[{"name":"csi.example.com","$patch":"delete"}]}}',
      'DELETE /{name}?dryRun=All',
    ],
    // These errors quote the internal form of an object.
    'apps/stateful-set': ['update spec.volumeClaimTemplates=[]'],
    'batch/job': ['update spec.template.spec.containers[0].image="busybox:2"'],
    'batch/job-finished': ['update spec.template.spec.nodeSelector={"disk":"ssd"}'],
    'core/pod-details': ['update spec.volumes=[{"name":"a","emptyDir":{}}]'],
    'resource/resource-claim': ['update spec.devices.requests[0].name="other"'],
    'certificates/pod-certificate-request': ['update spec.podName="other"'],
  },
};
