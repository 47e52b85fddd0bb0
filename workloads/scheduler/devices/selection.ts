import { compileDeviceExpression } from '../../../apiserver/api/resource/device-expressions.ts';
import type { DeviceSelector } from '../../../apiserver/api/resource/device-selectors.ts';
import type { DeviceSubRequest } from '../../../apiserver/api/resource/resource-claim.ts';
import type { DeviceAttribute } from '../../../apiserver/api/resource/resource-slice.ts';
import { EvaluationError } from '../../../apiserver/cel/errors.ts';
import { compileExpression, type Program } from '../../../apiserver/cel/program.ts';
import { STRING } from '../../../apiserver/cel/types.ts';
import { Table, type Value } from '../../../apiserver/cel/values.ts';
import { type Features, isAvailable } from '../../../apiserver/scheme/features.ts';
import { memoize } from '../../lookups.ts';
import { tolerates } from '../node-match.ts';
import { type Share, shareOf } from './capacity.ts';
import type { Offer } from './pools.ts';

/** Other effects, also those of later releases, do not prevent an allocation. */
const REPELLING = ['NoSchedule', 'NoExecute'];

/** How a request relates to each device. */
export interface DeviceFilter {
  /** Reports whether the device suits the request. Throws the errors of CEL and `checkTime`. */
  readonly accepts: (offer: Offer) => boolean;
  readonly toleratesTaints: (offer: Offer) => boolean;
  /** Returns what the request consumes of a device that it accepts; undefined if the device is not shared. */
  readonly shareOf: (offer: Offer) => Share | undefined;
}

export function deviceFilter(
  { selectors = [], tolerations, capacity }: Pick<DeviceSubRequest, 'selectors' | 'tolerations' | 'capacity'>,
  classSelectors: readonly DeviceSelector[],
  { checkTime, features }: { readonly checkTime: () => void; readonly features: Features },
): DeviceFilter {
  const expressions = [...classSelectors, ...selectors].flatMap(({ cel }) => cel?.expression ?? []);
  const programs: Program[] = [];
  const mayShare = isAvailable(features, { gate: 'DRAConsumableCapacity' });
  const mayWait = isAvailable(features, { gate: 'DRADeviceBindingConditions' });
  const consumed = memoize((offer: Offer) => shareOf(offer, capacity));
  const accepts = (offer: Offer): boolean =>
    (mayWait || !offer.device.bindingConditions?.length) &&
    consumed(offer) !== undefined &&
    expressions.every((expression, i) => {
      checkTime();
      return selects((programs[i] ??= compileDeviceExpression(expression)), offer);
    });
  return {
    accepts: memoize(accepts),
    toleratesTaints: memoize((offer: Offer) =>
      offer.taints().every((taint) => !REPELLING.includes(taint.effect) || tolerates(tolerations, taint)),
    ),
    shareOf: (offer) => (mayShare && offer.device.allowMultipleAllocations ? consumed(offer) : undefined),
  };
}

function selects(program: Program, { driver, device }: Offer): boolean {
  const value = new Table([
    ['driver', driver],
    ['attributes', byDomain(driver, device.attributes, attributeValue)],
    ['capacity', byDomain(driver, device.capacity, (one) => parse('quantity', one.value))],
    ['allowMultipleAllocations', device.allowMultipleAllocations === true],
  ]);
  const result = program.run({ device: value });
  if (typeof result !== 'boolean') throw new EvaluationError('the result is not a bool');
  return result;
}

/** An unknown domain is an empty map. CEL recognizes maps by their class, hence the subclass. */
class Domains extends Table {
  override get(key: Value): Value {
    return super.get(key) ?? new Table([]);
  }
}

function byDomain<T>(
  driver: string,
  entries: Readonly<Record<string, T>> | undefined,
  convert: (one: T) => Value,
): Value {
  const domains = new Map<string, [string, Value][]>();
  for (const [name, one] of Object.entries(entries ?? {})) {
    const [domain = '', id = ''] = name.includes('/') ? name.split('/') : [driver, name];
    domains.set(domain, [...(domains.get(domain) ?? []), [id, convert(one)]]);
  }
  return new Domains([...domains].map(([domain, values]) => [domain, new Table(values)]));
}

function attributeValue({ int, bool, string, version }: DeviceAttribute): Value {
  if (int !== undefined) return BigInt(int);
  return version === undefined ? (bool ?? string ?? null) : parse('semver', version);
}

const parsers: { quantity?: Program; semver?: Program } = {};

function parse(type: keyof typeof parsers, text: string): Value {
  parsers[type] ??= compileExpression(`${type}(text)`, { variables: { text: STRING } });
  return parsers[type].run({ text });
}
