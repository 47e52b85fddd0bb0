import type { DeviceConstraint } from '../../../apiserver/api/resource/resource-claim.ts';
import type { DeviceAttribute } from '../../../apiserver/api/resource/resource-slice.ts';
import { memoize } from '../../lookups.ts';
import { lookUp, type Offer } from './offers.ts';

/** A constraint of one claim: its devices have a value in common, or no two of them have one. */
export interface Constraint {
  readonly type: 'match' | 'distinct';
  readonly attribute: string;
  readonly requests: readonly string[] | undefined;
  /** Returns a device's values of the attribute. A scalar is a list of one. */
  readonly valuesOf: (offer: Offer) => readonly string[];
  readonly isList: (offer: Offer) => boolean;
}

export function parseConstraint({ requests, matchAttribute, distinctAttribute }: DeviceConstraint): Constraint {
  const attribute = matchAttribute ?? distinctAttribute ?? '';
  const attributeOf = ({ device, slice }: Offer) => lookUp(device.attributes, slice.driver, attribute);
  return {
    type: matchAttribute === undefined ? 'distinct' : 'match',
    attribute,
    requests,
    valuesOf: memoize((offer: Offer) => comparableValues(attributeOf(offer))),
    isList: memoize((offer: Offer) => isList(attributeOf(offer))),
  };
}

/** Reports whether the request names of a constraint or a configuration include a request or subrequest. */
export const covers = (requests: readonly string[] = [], name: string): boolean =>
  requests.length === 0 || requests.some((request) => name === request || name.startsWith(`${request}/`));

const isList = ({ ints, bools, strings, versions }: DeviceAttribute = {}): boolean =>
  (ints ?? bools ?? strings ?? versions) !== undefined;

/** Values of different types differ, and the build metadata of a version does not count. */
function comparableValues(attribute: DeviceAttribute = {}): readonly string[] {
  const listOf = <T>(one: T | undefined, many: readonly T[] = []): readonly T[] => (one === undefined ? many : [one]);
  const values = [
    ...listOf(attribute.int, attribute.ints).map((one) => `int ${one}`),
    ...listOf(attribute.bool, attribute.bools).map((one) => `bool ${one}`),
    ...listOf(attribute.string, attribute.strings).map((one) => `string ${one}`),
    ...listOf(attribute.version, attribute.versions).map((one) => `version ${one.split('+')[0]}`),
  ];
  return [...new Set(values)];
}
