import { compileDeviceExpression } from '../../../apiserver/api/resource/device-expressions.ts';
import type { DeviceSelector } from '../../../apiserver/api/resource/device-selectors.ts';
import type { DeviceAttribute } from '../../../apiserver/api/resource/resource-slice.ts';
import { CostExceeded, EvaluationError, ExpressionError } from '../../../apiserver/cel/errors.ts';
import { compileExpression, type Program } from '../../../apiserver/cel/program.ts';
import { STRING } from '../../../apiserver/cel/types.ts';
import { List, Table, typeNameOf, type Value } from '../../../apiserver/cel/values.ts';
import { memoize } from '../../lookups.ts';
import type { Budget } from './budget.ts';
import { deviceId, effectiveEntries, type Offer, qualify } from './offers.ts';
import { allocationError, type Rejection } from './rejection.ts';

export type Selection = { readonly type: 'selected' } | { readonly type: 'unsuitable' } | Rejection;

const MISSING_KEY_HINT =
  '. consider using CEL optional chaining (.? followed by orValue()) or guarding the check with has() for optional fields';

/** Returns a function that evaluates selectors for a device. `owner` names their class or claim in errors. */
export function deviceSelection(
  selectors: readonly DeviceSelector[],
  { owner, budget }: { readonly owner: string; readonly budget: Budget },
): (offer: Offer) => Selection {
  const programOf = memoize(({ cel }: DeviceSelector) => compileDeviceExpression(cel?.expression ?? ''));
  return (offer) => {
    for (const [i, selector] of selectors.entries()) {
      budget.checkTime();
      try {
        if (!selects(programOf(selector), offer)) return { type: 'unsuitable' };
      } catch (error) {
        const where = `${owner}: selector #${i}`;
        if (error instanceof ExpressionError)
          return allocationError(`${where}: CEL compile error: ${error.explanation}`);
        if (!(error instanceof EvaluationError || error instanceof CostExceeded)) throw error;
        const hint = error.message.includes('no such key:') ? MISSING_KEY_HINT : '';
        return allocationError(`${where} on device ${deviceId(offer)}: CEL runtime error: ${error.message}${hint}`);
      }
    }
    return { type: 'selected' };
  };
}

function selects(program: Program, { slice: { driver }, device }: Offer): boolean {
  const value = new Table([
    ['driver', driver],
    ['attributes', byDomain(driver, device.attributes, attributeValue)],
    ['capacity', byDomain(driver, device.capacity, (one) => parse('quantity', one.value))],
    ['allowMultipleAllocations', device.allowMultipleAllocations === true],
  ]);
  const result = program.run({ device: value });
  if (typeof result === 'boolean') return result;
  throw new EvaluationError(`CEL result of type ${typeNameOf(result)} could not be converted to bool`);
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
  for (const [name, one] of effectiveEntries(entries, driver)) {
    const [domain = '', id = ''] = qualify(name, driver).split('/');
    domains.set(domain, [...(domains.get(domain) ?? []), [id, convert(one)]]);
  }
  return new Domains([...domains].map(([domain, values]) => [domain, new Table(values)]));
}

function attributeValue({ int, ints, bool, bools, string, strings, version, versions }: DeviceAttribute): Value {
  if (int !== undefined) return BigInt(int);
  if (ints !== undefined) return new List(ints.map((one) => BigInt(one)));
  if (version !== undefined) return parse('semver', version);
  if (versions !== undefined) return new List(versions.map((one) => parse('semver', one)));
  return bool ?? string ?? new List(bools ?? strings ?? []);
}

const parsers: { quantity?: Program; semver?: Program } = {};

function parse(type: keyof typeof parsers, text: string): Value {
  parsers[type] ??= compileExpression(`${type}(text)`, { variables: { text: STRING } });
  return parsers[type].run({ text });
}
