import { at, type JsonObject } from '../../../../apiserver/scheme/json.ts';
import type { Random } from '../../../../base/random.ts';

/** Rules by format or type. `cel.test.ts` covers the functions; these cover how rules see data. */
const RULES: Readonly<Record<string, readonly string[]>> = {
  string: ["self != 'b'", 'self.size() < 3', "self.startsWith('a')"],
  integer: ['self > 0', '2 / self == 1', 'self >= oldSelf'],
  number: ['self < 2.0', 'type(self) == double'],
  boolean: ['self'],
  array: ['self.size() < 2', 'self[0] == self[1]', 'size(self + oldSelf) > size(self)', 'self.all(x, dyn(x) != null)'],
  object: ['size(dyn(self)) > 1', 'has(dyn(self).a)', 'dyn(self).?namespace.hasValue()', 'dyn(self).b != 1'],
  duration: ["self > duration('1h')"],
  date: ['self.getFullYear() > 2000'],
  'date-time': ['self.getHours() > 1'],
  byte: ['size(self) > 1'],
};

const TRANSITIONS: readonly JsonObject[] = [
  { rule: 'self == oldSelf' },
  { rule: 'self != oldSelf' },
  { rule: 'oldSelf.hasValue()', optionalOldSelf: true },
  { rule: '!oldSelf.hasValue() || oldSelf.value() == self', optionalOldSelf: true },
];

const MESSAGES = [
  "'type %s'.format([type(self)])",
  "'old %s'.format([type(oldSelf)])",
  "' '",
  "'a\\nb'",
  'string(1 / 0)',
];
const REASONS = ['FieldValueInvalid', 'FieldValueForbidden', 'FieldValueRequired', 'FieldValueDuplicate'];

/** Returns x-kubernetes-validations for a schema. */
export function rulesFor(random: Random, schema: JsonObject): JsonObject[] {
  const own = RULES[String(schema['format'])] ?? RULES[String(schema['type'])] ?? ['type(self) == int'];
  const fields = Object.keys(at(schema, 'properties') ?? (schema['additionalProperties'] ? { a: {} } : {}));
  return Array.from({ length: random.between(1, 2) }, () => ({
    ...(random.chance(0.35) ? random.pick(TRANSITIONS) : { rule: random.pick(own) }),
    ...(random.chance(0.3) && { message: ' is wrong ' }),
    ...(random.chance(0.3) && { messageExpression: random.pick(MESSAGES) }),
    ...(random.chance(0.3) && { reason: random.pick(REASONS) }),
    ...(random.chance(0.3) &&
      fields.length > 0 && { fieldPath: random.pick(['.@', "['@']"]).replace('@', random.pick(fields)) }),
  }));
}
