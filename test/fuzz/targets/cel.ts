import { CostExceeded, EvaluationError, ExpressionError } from '../../../apiserver/cel/errors.ts';
import { CEL_LIMITS } from '../../../apiserver/cel/limits.ts';
import { compileExpression } from '../../../apiserver/cel/program.ts';
import { typeOfSchema } from '../../../apiserver/cel/schema-types.ts';
import { DYN, STRING } from '../../../apiserver/cel/types.ts';
import { valueFrom } from '../../../apiserver/cel/values.ts';
import { schemaOf } from '../../../apiserver/crd/schema-of.ts';
import { FUNCTIONS } from '../../apiserver/cases/cel/functions.ts';
import { MISTAKES } from '../../apiserver/cases/cel/mistakes.ts';
import { RULED_SCHEMA, RULED_VALUE } from '../../apiserver/cases/cel/value.ts';
import { VALUES } from '../../apiserver/cases/cel/values.ts';
import { repeat, type Target } from '../harness.ts';

const type = typeOfSchema(schemaOf(RULED_SCHEMA)) ?? DYN;

/** Functions that read a text `s`, which a tenant controls even if the rule is an administrator's. `||` absorbs their errors. */
const READERS = [
  ...[
    'int(s)',
    'uint(s)',
    'double(s)',
    'timestamp(s)',
    'duration(s)',
    'quantity(s)',
    'ip(s)',
    'cidr(s)',
    'semver(s, true)',
  ],
  ...[
    'url(s).getQuery()',
    'url(s).getEscapedPath()',
    'url(s).getHostname()',
    's.trim()',
    'strings.quote(s)',
    's.format([1.5])',
  ],
  ...['dns1123Subdomain', 'qualifiedName', 'labelValue', 'uri', 'byte', 'datetime'].map(
    (name) => `format.${name}().validate(s)`,
  ),
].map((source) => compileExpression(`[${source}].size() == 0 || true`, { variables: { s: STRING } }));

/** CEL expressions, and the data that they read. */
export const CEL_TARGETS: Readonly<Record<string, Target>> = {
  cel: {
    samples: [...FUNCTIONS, ...VALUES, ...MISTAKES],
    maxLength: CEL_LIMITS.sourceLength,
    errors: [ExpressionError, EvaluationError, CostExceeded],
    run(source) {
      const program = compileExpression(Buffer.from(source).toString(), { variables: { self: type } });
      program.estimate(type);
      program.run({ self: valueFrom(RULED_VALUE, type) });
    },
    pumps: [
      repeat(['', '[', '1', ']']),
      repeat(['', '(', 'self.n', `${'+1'.repeat(200)})`]),
      repeat(['', '(', 'dyn(self)', `${'.a'.repeat(200)})`]),
      repeat(['', '(', 'self', `${'.a'.repeat(200)})`]),
      () => `self.n${'+1'.repeat(1_000)}`,
      repeat(["'", 'a', "'.replace('a','", 'b', "')"]),
      repeat(['[', 'unknown,', ']']),
      repeat(['[1]', '.map(x,{x:x})', '==[]']),
    ],
  },
  'cel-data': {
    samples: [
      '-12.5e3',
      '1',
      ' a b ',
      '2024-02-29T12:34:56.789+01:00',
      '1h5s',
      'v1.02.3-rc.1+b5',
      '::ffff:10.0.0.1/64',
      'https://u:p@a.b:80/c%20d?e=f&g#h',
      '%.3f',
      'a.b/c-d',
      'aGk=',
    ],
    maxLength: 256 * 1024,
    errors: [CostExceeded],
    run(text) {
      const s = Buffer.from(text).toString();
      for (const reader of READERS) reader.run({ s });
    },
    pumps: [repeat(['', '1', 'x']), repeat(['a', ' ', 'a']), repeat(['https://a/?', 'b=c&'])],
  },
};
