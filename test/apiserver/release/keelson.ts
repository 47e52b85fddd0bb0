import { ADMISSION } from '../../../apiserver/admission/plugins.ts';
import { builtInResources } from '../../../apiserver/api/built-ins.ts';
import { withoutFeatures } from '../../../apiserver/api/gates/switch-off.ts';
import { bootstrapPolicy } from '../../../apiserver/authz/policy/bootstrap.ts';
import { featuresOf, isAvailable } from '../../../apiserver/scheme/features.ts';
import { ALL_GATES, isOnByDefault, stateOf } from '../../../apiserver/scheme/gates.ts';
import type { Release } from '../../../apiserver/scheme/releases.ts';
import type { Schema } from '../../../apiserver/scheme/schema.ts';
import { servedShape } from '../../../apiserver/scheme/served-shapes.ts';
import { namedRows } from '../../../config/describe.ts';
import { APISERVER_SETTINGS } from '../../../config/table/apiserver.ts';
import { FLAG_TABLE, labelOf, rulesOf } from '../../../server/kubeadm/flag-table.ts';
import { readManual } from '../../conformance/doc-steps.ts';
import { echoServices } from '../services.ts';
import { emptyInventory, type Field, groupVersionOf, type Inventory, onOrOff } from './inventory.ts';
import { addRoles, type RbacObject } from './roles.ts';

/** Returns what Keelson has when it emulates a release. */
export function keelsonAt(release: Release): Inventory {
  const inventory = emptyInventory();
  const { items } = inventory;
  const features = featuresOf(release);
  const kinds = withoutFeatures(builtInResources(echoServices), features);
  for (const { group, version, kind, plural, schema, subresources } of kinds) {
    const groupVersion = groupVersionOf(group, version);
    items.kind.set(`${groupVersion} ${kind}`, [plural]);
    addType(inventory, servedShape(schema, features));
    for (const part of subresources) {
      items.subresource.set(`${groupVersion} ${plural}/${part.name}`, []);
      if (part.type !== 'connect' && part.kind?.schema) addType(inventory, servedShape(part.kind.schema, features));
    }
  }
  for (const [name, facts] of ALL_GATES) {
    const state = stateOf(facts, release);
    const lock = state === 'T' || state === 'F' ? 'locked' : 'unlocked';
    if (state !== '.') items.gate.set(name, [onOrOff(isOnByDefault(facts, release)), lock]);
  }
  for (const { name, help } of namedRows(APISERVER_SETTINGS))
    items.flag.set(`kube-apiserver --${name}`, help === undefined ? ['for compatibility'] : []);
  // Masters do the work of these programs, and adoption knows their flags.
  for (const [programs, groups] of FLAG_TABLE)
    for (const program of programs.filter((one) => one === 'kube-controller-manager' || one === 'kube-scheduler'))
      for (const [name] of groups.flatMap(rulesOf))
        if (labelOf(name).startsWith('--')) items.flag.set(`${program} --${name}`, []);
  addRoles(inventory, Object.values(bootstrapPolicy(features)).flat() as RbacObject[]);
  // As in Kubernetes, a plugin is listed while its gate is off.
  for (const plugin of ADMISSION)
    if (isAvailable({ release, disabledGates: [] }, plugin) && (!plugin.gate || items.gate.has(plugin.gate)))
      items.plugin.set(plugin.name, [onOrOff(plugin.byDefault)]);
  // The manual maps Kubernetes' names to Keelson's, and says from which release a controller runs.
  const rows = readManual('reference/controllers.md').matchAll(/^\| `([a-z-]+)` \| `(?:.* from (1\.\d+))?/gm);
  for (const [, name = '', since = release] of rows)
    items.controller.set(name, [onOrOff(isAvailable(features, { since: since as Release }))]);
  return inventory;
}

/** Adds the definitions that a schema leads to, and returns the name of the first. */
function addType(inventory: Inventory, schema: Schema): string | undefined {
  const { name, items, additionalProperties: values, properties = {} } = schema;
  if (name === undefined) {
    const element = items ?? values ?? schema.lazy?.();
    return typeof element === 'object' ? addType(inventory, element) : undefined;
  }
  if (inventory.types.has(name)) return name;
  const fields = new Map<string, Field>();
  inventory.types.set(name, fields);
  for (const [field, property] of Object.entries(properties)) {
    const { inside = [], number } = property.proto ?? {};
    if (number !== undefined)
      fields.set(field, { number: [...inside, number].join('.'), type: addType(inventory, property) });
  }
  return name;
}
