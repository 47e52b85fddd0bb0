/**
 * Cases in which Keelson responds differently from the real server, by table. The reasons are in
 * docs/replacing/kubernetes-differences.md.
 */
export const KNOWN_DIFFERENCES: Readonly<Record<string, readonly string[]>> = {
  'apiextensions/custom-resource': ['create apiVersion="case-parts.io/v9"'],
  'apiextensions/custom-resource-definition': [
    'base',
    'create metadata.name="gadgets.case-new.io" spec.group="case-new.io" without spec.versions',
    'create metadata.name="gadgets.case-new.io" spec.group="case-new.io" spec.versions[0].subresources={"status":{}} spec.versions[0].schema.openAPIV3Schema={"type":"object","maxProperties":5}',
  ],
  'apiextensions/definition-rules': ['base'],
  'apply/random-custom': ['random 18'],
  'cel/costs': ['duration(dyn(5))'],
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
  'cel/values': ['duration(dyn(5))'],
  'core/pod-template': ['create template.spec.volumes=[{"name":"a","image":{}}]'],
  'storage/volume-attachment': [`status status={"attached":false,"detachError":{"message":"${'x'.repeat(1025)}"}}`],
};
