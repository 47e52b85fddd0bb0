import { wholeNumber, writeJson } from '../../../../apiserver/scheme/exact-json.ts';
import { isArray, isObject, type Json } from '../../../../apiserver/scheme/json.ts';
import { shapeOf } from '../../../../apiserver/scheme/schema.ts';
import type { Link } from '../paths.ts';
import { typeOf } from '../values.ts';
import type { Extreme } from './cases.ts';

/** The values of a field, ordered by size. */
export interface Scale {
  /** A size that is valid if any is. */
  readonly least: bigint;
  readonly most: bigint;
  readonly at: (size: bigint) => Json;
}

/** The store accepts 1.5 MiB, which must also hold the defaults and a status. */
const LONGEST_BYTES = 1 << 20;

/** Returns the ways to bring a field from its `usual` value to an extreme, the most demanding first. */
export function scalesOf(link: Link, usual: Json, extreme: Extreme): readonly Scale[] {
  const type = typeOf(link);
  const only = (value: Json): Scale => ({ least: 1n, most: 1n, at: () => value });
  if (type === 'time') {
    const fraction = link.schema.proto?.type === 'micro-time' ? '.999999' : '';
    const [time, offset] =
      extreme === 'highest' ? ['9999-12-31T23:59:59', '-23:59'] : ['0000-01-01T00:00:00', '+23:59'];
    return [only(time + fraction + offset), only(`${time}${fraction}Z`)];
  }
  if (type === 'quantity') return [{ least: 0n, most: 100n, at: (exponent) => `1e${exponent}` }];
  if (extreme === 'highest') {
    const most = 2n ** (shapeOf(link.schema).format === 'int64' ? 63n : 31n) - 1n;
    const count = { least: typeof usual === 'number' ? BigInt(usual) : 1n, most, at: wholeNumber };
    return type === 'number' ? [count] : [only(`${'9'.repeat(400)}%`), count];
  }
  return growthsOf(usual).map((grow) => {
    const tenfold = 10 * Object.keys(usual ?? {}).length;
    const most =
      extreme === 'tenfold' ? tenfold : Math.floor(LONGEST_BYTES / (writeJson(grow(1000)).length / 1000 + 2));
    return { least: 2n, most: BigInt(most), at: (size) => grow(Number(size)) };
  });
}

/** Sets of fields that may have to differ between the items of a list. */
const IDENTITIES = [
  /^(name|key|type|uid|ip|manager|conditionType|\w*[pP]ath|port|containerPort|hostPort|metadata)$/,
  /^(name|topologyKey|address|device|audience|resourceID|counterSet)$/,
  /^(mountPath|key|ip)$/,
];

/** Returns functions that extend a list or a map to a length, each with another kind of item. */
function growthsOf(usual: Json): readonly ((length: number) => Json)[] {
  const [item] = isArray(usual) ? usual : Object.values(isObject(usual) ? usual : {});
  if (item === undefined) return [];
  const numbers = (length: number): number[] => Array.from({ length: length - 1 }, (_, i) => i + 1);
  if (isObject(usual))
    return [
      ['k', item],
      ['a.io/k', item],
      ['a.io/k', '1'],
    ].map(([prefix, value]) => (length) => ({
      ...usual,
      ...Object.fromEntries(numbers(length).map((i) => [`${prefix}${i}`, value])),
    }));
  const variants = [...IDENTITIES.map((fields) => (i: number) => distinct(item, i, fields)), () => item];
  return variants.map((variant) => (length) => [item, ...numbers(length).map(variant)]);
}

function distinct(value: Json, i: number, fields: RegExp): Json {
  if (typeof value === 'number') return value + i;
  if (typeof value === 'string')
    return /^\d+(\.\d+){3}$/.test(value) ? `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}` : `${value}${i}`;
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, inner = null]) => [name, fields.test(name) ? distinct(inner, i, fields) : inner]),
  );
}
