import type { Random } from '../../../../base/random.ts';
import { bind, type Form, partsOf, TYPE_PARAMETERS } from './signatures.ts';
import { type Syntax, TEXTS, textOf } from './texts.ts';

const KEYS = ['string', 'string', 'int', 'bool', 'uint'];
const TYPES = [
  ...KEYS,
  ...['string', 'int', 'double', 'bytes', 'duration', 'timestamp', 'dyn', 'Item', 'Item'],
  ...['list(string)', 'list(int)', 'map(string, string)', 'optional_type(string)'],
];

const LITERALS: Readonly<Record<string, readonly string[]>> = {
  bool: ['true', 'false'],
  int: ['0', '0', '1', '1', '2', '3', '(-1)', '0x10', '9223372036854775807', '(-9223372036854775808)'],
  uint: ['0u', '1u', '7u', '18446744073709551615u'],
  double: ['0.0', '1.0', '2.5', '(-0.5)', '1234567.891', '1e21', '1e-7', "double('NaN')", "double('Inf')"],
  bytes: ["b''", "b'abc'", "b'\\xff\\x00'", "b'a much longer one'"],
  dyn: ['dyn(1)', "dyn('a')", 'dyn(null)', 'dyn(1.0)', "dyn(['a'])"],
  duration: ["duration('0s')", "duration('90m')", "duration('-1.5s')", "duration('2562047h')"],
  timestamp: TEXTS.time.slice(0, 5).map((time) => `timestamp('${time}')`),
  Item: ['self.items[0]'],
};

/** The syntax of the strings that a function takes. */
const SYNTAXES: readonly (readonly [RegExp, ...Syntax[]])[] = [
  [/^(int|uint|double)$/, 'number'],
  [/^bool$/, 'bool'],
  [/^duration$/, 'duration'],
  [/^timestamp$/, 'time'],
  [/^get/, 'zone'],
  [/^(matches|find)/, 'pattern', 'plain'],
  [/^ip|IP$/, 'ip'],
  [/cidr$/i, 'cidr'],
  [/url$/i, 'url'],
  [/quantity$/i, 'quantity'],
  [/semver$/i, 'version'],
  [/^format.named$/, 'format'],
  [/^validate$/, 'name', 'name', 'url', 'uuid', 'base64', 'date', 'time'],
];

interface Scope {
  readonly depth: number;
  readonly locals: Readonly<Record<string, string>>;
}

/** Generates expressions from the types of their operands. A few operands are dynamic, or have a wrong type. */
export class Expressions {
  readonly #random: Random;
  readonly #forms: readonly Form[];
  readonly #paths: ReadonlyMap<string, readonly string[]>;
  readonly #byResult = new Map<string, readonly Form[]>();

  constructor(random: Random, forms: readonly Form[], paths: ReadonlyMap<string, readonly string[]>) {
    this.#random = random;
    this.#forms = forms;
    this.#paths = paths;
  }

  /** Returns an expression whose outermost operation is `form`. */
  of(form: Form): string {
    return this.#call(form, new Map(), { depth: this.#random.pick([0, 0, 1, 1, 2]), locals: {} });
  }

  #call(form: Form, bindings: Map<string, string>, scope: Scope): string {
    const random = this.#random;
    const concrete = (type: string): string =>
      type.replace(TYPE_PARAMETERS, (name) => {
        const isKey = name === 'K' || form.params.some((param) => param.includes(`map(${name}`));
        const bound = bindings.get(name) ?? (isKey ? random.pick(KEYS) : this.#anyType());
        bindings.set(name, bound);
        return bound;
      });
    const locals = { ...scope.locals };
    for (const [name, type] of Object.entries(form.locals ?? {})) locals[name] = concrete(type);
    const [, ...syntaxes] = SYNTAXES.find(([names]) => names.test(form.name)) ?? [];
    const operands = form.params.map((param, i) => {
      if (param === 'string' && syntaxes.length > 0 && random.chance(0.9)) return this.#text(random.pick(syntaxes));
      // A loop over an object would visit its fields in a random order.
      const isRange = i === 0 && form.locals !== undefined;
      const type = !isRange && random.chance(0.02) ? this.#anyType() : concrete(param);
      const operand = this.#typed(type, i === 0 ? scope : { depth: scope.depth, locals });
      return random.chance(0.04) ? `dyn(${operand})` : operand;
    });
    return form.template.replace(/\$(\d)/g, (_, i) => operands[Number(i)] ?? '');
  }

  #anyType(): string {
    const ofLibraries = ['net.IP', 'net.CIDR', 'kubernetes.URL', 'kubernetes.Quantity', 'kubernetes.Semver'];
    return this.#random.pick(this.#random.chance(0.08) ? ofLibraries : TYPES);
  }

  #typed(type: string, scope: Scope): string {
    const random = this.#random;
    const locals = Object.keys(scope.locals).filter((name) => scope.locals[name] === type);
    if (locals.length > 0 && random.chance(0.5)) return random.pick(locals);
    const leaf = scope.depth <= 0 || random.chance(0.2) ? this.#leaf(type, scope) : undefined;
    if (leaf !== undefined) return leaf;
    const forms = this.#byResult.get(type) ?? this.#forms.filter(({ result }) => bind(result, type, new Map()));
    this.#byResult.set(type, forms);
    // The values of a library have no literals, and are parsed from strings.
    const form = random.pick(
      scope.depth > 0 ? forms : forms.filter(({ params: [first = 'string'] }) => first === 'string'),
    );
    const bindings = new Map<string, string>();
    bind(form.result, type, bindings);
    return this.#call(form, bindings, { ...scope, depth: scope.depth - 1 });
  }

  #leaf(type: string, scope: Scope): string | undefined {
    const random = this.#random;
    const paths = this.#paths.get(type);
    if (paths !== undefined && random.chance(0.55)) return random.pick(paths);
    if (type === 'string') return this.#text('plain');
    const [name = '', first = '', second = ''] = partsOf(type);
    const part = (inner: string): string => this.#typed(inner, { ...scope, depth: 0 });
    if (name === 'list')
      return `[${Array.from({ length: random.pick([0, 1, 2, 2, 3, 3]) }, () => part(first)).join(', ')}]`;
    if (name === 'map')
      return random.chance(0.1) ? '{}' : `{${first === 'string' ? "'a'" : part(first)}: ${part(second)}}`;
    if (name !== 'optional_type') return LITERALS[type] && random.pick(LITERALS[type]);
    const inner = part(first);
    if (/^self\.\w+$/.test(inner)) return inner.replace('.', '.?');
    return random.chance(0.2) ? 'optional.none()' : `optional.of(${inner})`;
  }

  #text(syntax: Syntax): string {
    const literal = JSON.stringify(textOf(this.#random, TEXTS[syntax]));
    // A literal is parsed during compilation, and any other string during evaluation.
    return syntax !== 'plain' && this.#random.chance(0.3) ? `(${literal} + '')` : literal;
  }
}
