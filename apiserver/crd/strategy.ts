import type { CustomResourceDefinition, CustomResourceDefinitionSpec } from '../api/apiextensions/crd-schema.ts';
import { serves } from '../api/gates/serving.ts';
import type { CustomResourceDefinitionRules } from '../api/services.ts';
import { goQuoted } from '../errors.ts';
import { formatOf } from '../scheme/formats.ts';
import type { Schema } from '../scheme/schema.ts';
import { setCondition } from './conditions.ts';
import { specHas } from './schema-validation.ts';
import { validateCrd, validateCrdStatus } from './validation.ts';

/** The finalizer that keeps a CRD until its objects are deleted. */
export const CLEANUP_FINALIZER = 'customresourcecleanup.apiextensions.k8s.io';

/**
 * The rules of the CRD kind; its shape and defaults are in `api/apiextensions`. Source: apiextensions
 * registry/customresourcedefinition.
 */
export const crdStrategy: CustomResourceDefinitionRules = {
  prepareForCreate: (crd) => {
    crd.status = {
      conditions: [],
      acceptedNames: { plural: '', kind: '' },
      storedVersions: storageVersions(crd.spec),
    };
  },
  prepareForUpdate: (next) => {
    const stored = next.status.storedVersions ?? [];
    const added = storageVersions(next.spec).filter((version) => !stored.includes(version));
    next.status.storedVersions = [...stored, ...added];
  },
  rules: validateCrd,
  validateStatus: validateCrdStatus,
  warnings: (crd, old) => {
    const known = old === undefined ? new Set() : warningsOf(old.spec);
    return [...warningsOf(crd.spec)].filter((warning) => !known.has(warning));
  },
  beginDeletion: markTerminating,
};

/** Warns of formats that are not checked, because they are unknown or do not fit the type, and of sets of non-scalars. */
function warningsOf(spec: CustomResourceDefinitionSpec): ReadonlySet<string> {
  const found = new Set<string>();
  specHas(spec, ({ type, format, items, 'x-kubernetes-list-type': listType }) => {
    if (format && formatOf({ type: type || 'string', format } as Schema) === '')
      found.add(`unrecognized format ${goQuoted(format)}`);
    const itemType = listType === 'set' && !Array.isArray(items) ? items?.type : undefined;
    if ((itemType === 'object' || itemType === 'array') && serves({ since: '1.37' }))
      found.add(
        `x-kubernetes-list-type: set for items of type "${itemType}" is not supported by server-side apply or CEL validation rules`,
      );
    return false;
  });
  return found;
}

const storageVersions = ({ versions }: CustomResourceDefinitionSpec): string[] =>
  (versions ?? [])
    .filter(({ storage }) => storage)
    .slice(0, 1)
    .map(({ name }) => name);

/** Adds the finalizer on the first deletion, so that the CRD stays until the controller has removed its objects. */
function markTerminating(crd: CustomResourceDefinition, nowMs: number): boolean {
  const { deletionTimestamp, finalizers = [] } = crd.metadata;
  if (deletionTimestamp !== undefined) return false;
  if (!finalizers.includes(CLEANUP_FINALIZER)) crd.metadata.finalizers = [...finalizers, CLEANUP_FINALIZER];
  const now = `${new Date(nowMs).toISOString().slice(0, 19)}Z`;
  setCondition(
    crd,
    {
      type: 'Terminating',
      status: 'True',
      reason: 'InstanceDeletionPending',
      message: 'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
    },
    now,
  );
  return true;
}
