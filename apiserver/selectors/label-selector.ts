import { badRequest } from '../errors.ts';
import { ownOf } from '../scheme/json.ts';
import { labelValue, qualifiedName } from '../scheme/names.ts';
import { SELECTOR_LIMITS } from './limits.ts';

type Operator = 'in' | 'notin' | 'exists' | '!' | 'gt' | 'lt';

export interface LabelRequirement {
  readonly key: string;
  readonly operator: Operator;
  readonly values: readonly string[];
}

export type Labels = Readonly<Record<string, string>>;

/** A parsed label selector. */
export interface LabelSelector {
  /** True if every object matches, so that labels need not be read. */
  readonly everything: boolean;
  matches(labels: Labels): boolean;
}

const EVERYTHING: LabelSelector = { everything: true, matches: () => true };

/** Returns a selector's requirements in their original order. Errors: ApiError 400. */
export const labelRequirements = (text: string): readonly LabelRequirement[] =>
  text.trim() === '' ? [] : new Parser(text).requirements();

/**
 * Parses `a=b,c!=d,e in (f,g),h notin (i),j,!k,l>1,m<2`. An empty string matches everything. Errors: ApiError 400.
 * Source: apimachinery pkg/labels/selector.go.
 */
export function parseLabelSelector(text: string): LabelSelector {
  if (text.trim() === '') return EVERYTHING;
  const rules = [...rulesOf(new Parser(text).requirements())];
  return { everything: false, matches: (labels) => rules.every(([key, rule]) => satisfies(rule, ownOf(labels, key))) };
}

/** All requirements of a selector on one key. */
interface Rule {
  isRequired: boolean;
  isForbidden: boolean;
  /** The allowed values, or undefined if any value is allowed. */
  allowed: ReadonlySet<string> | undefined;
  readonly excluded: Set<string>;
  above: number | undefined;
  below: number | undefined;
}

function rulesOf(requirements: readonly LabelRequirement[]): ReadonlyMap<string, Rule> {
  const rules = new Map<string, Rule>();
  for (const { key, operator, values } of requirements) {
    const rule: Rule = rules.get(key) ?? {
      isRequired: false,
      isForbidden: false,
      allowed: undefined,
      excluded: new Set(),
      above: undefined,
      below: undefined,
    };
    rules.set(key, rule);
    if (rules.size > SELECTOR_LIMITS.maxLabelKeys) throw refuse(`more than ${SELECTOR_LIMITS.maxLabelKeys} keys`);
    const bound = Number(values[0]);
    rule.isRequired ||= operator !== 'notin' && operator !== '!';
    rule.isForbidden ||= operator === '!';
    if (operator === 'in') rule.allowed = new Set(values.filter((value) => rule.allowed?.has(value) ?? true));
    else if (operator === 'notin') for (const value of values) rule.excluded.add(value);
    else if (operator === 'gt') rule.above = Math.max(bound, rule.above ?? bound);
    else if (operator === 'lt') rule.below = Math.min(bound, rule.below ?? bound);
  }
  return rules;
}

function satisfies(rule: Rule, value: string | undefined): boolean {
  if (value === undefined) return !rule.isRequired;
  if (rule.isForbidden || rule.allowed?.has(value) === false || rule.excluded.has(value)) return false;
  const { above = Number.NEGATIVE_INFINITY, below = Number.POSITIVE_INFINITY } = rule;
  return (
    (rule.above ?? rule.below) === undefined || (isInteger(value) && Number(value) > above && Number(value) < below)
  );
}

const isInteger = (text: string | undefined): text is string => text !== undefined && /^[+-]?\d+$/.test(text);

/** `(`, `)`, `,`, `!`, the comparison signs, and any text between them. */
const TOKEN = /\s*(==|!=|=|!|<|>|\(|\)|,|[^\s=!<>(),]+)/y;
const SIGNS = new Set(['==', '!=', '=', '!', '<', '>', '(', ')', ',', '']);
const OPERATORS = `in, notin, =, ==, !=, gt, lt`;

class Parser {
  readonly #text: string;
  #position = 0;
  #next = '';
  #commas = 0;

  constructor(text: string) {
    this.#text = text;
    this.#take();
  }

  requirements(): readonly LabelRequirement[] {
    const found: LabelRequirement[] = [];
    const first = this.#peek();
    if (first !== '!' && SIGNS.has(first))
      throw badRequest(`found '${first}', expected: !, identifier, or 'end of string'`);
    for (;;) {
      found.push(this.#requirement());
      const token = this.#take();
      if (token === '') return found;
      if (token !== ',') throw badRequest(`found '${token}', expected: ',' or 'end of string'`);
      const next = this.#peek();
      if (next !== '!' && SIGNS.has(next)) throw badRequest(`found '${next}', expected: identifier after ','`);
    }
  }

  #requirement(): LabelRequirement {
    let token = this.#take();
    if (token === '!') return { key: this.#key(this.#take()), operator: '!', values: [] };
    const key = this.#key(token);
    const next = this.#peek();
    if (next === '' || next === ',') return { key, operator: 'exists', values: [] };
    token = this.#take();
    switch (token) {
      case '=':
      case '==':
        return { key, operator: 'in', values: [this.#value(key)] };
      case '!=':
        return { key, operator: 'notin', values: [this.#value(key)] };
      case '>':
      case '<':
        return { key, operator: token === '>' ? 'gt' : 'lt', values: [this.#integer(key)] };
      case 'in':
      case 'notin':
        return { key, operator: token, values: this.#set(key) };
      default:
        throw refuse(`found '${token}', expected: ${OPERATORS}`);
    }
  }

  #key(token: string): string {
    if (SIGNS.has(token)) throw refuse(`found '${token}', expected: identifier`);
    const problems = qualifiedName(token);
    if (problems.length > 0) throw refuse(`key: Invalid value: ${JSON.stringify(token)}: ${problems.join('; ')}`);
    return token;
  }

  /** Reads one value. A missing one is the empty string. */
  #value(key: string): string {
    const next = this.#peek();
    if (next === '' || next === ',') return '';
    return this.#checked(key, this.#take());
  }

  #integer(key: string): string {
    const value = this.#value(key);
    if (!isInteger(value)) {
      throw refuse(
        `values[0][${key}]: Invalid value: ${JSON.stringify(value)}: for 'Gt', 'Lt' operators, the value must be an integer`,
      );
    }
    return value;
  }

  #set(key: string): readonly string[] {
    const open = this.#take();
    if (open !== '(') throw refuse(`found '${open}' expected: '('`);
    const values: string[] = [];
    for (let wantValue = true; ; ) {
      const token = this.#take();
      if (token === '') {
        const wanted = !wantValue
          ? "',' or ')'"
          : values.length === 0
            ? "',', ')' or identifier"
            : "',', or identifier";
        throw refuse(`found '', expected: ${wanted}`);
      }
      if (token === ')') {
        if (wantValue) values.push('');
        return values;
      }
      if (token === ',') {
        if (wantValue) values.push('');
        wantValue = true;
        continue;
      }
      if (!wantValue) throw refuse(`found '${token}', expected: ',' or ')'`);
      values.push(this.#checked(key, token));
      wantValue = false;
    }
  }

  #checked(key: string, token: string): string {
    if (SIGNS.has(token)) throw refuse(`found '${token}', expected: identifier`);
    const problems = labelValue(token);
    if (problems.length > 0) {
      throw refuse(`values[0][${key}]: Invalid value: ${JSON.stringify(token)}: ${problems.join('; ')}`);
    }
    return token;
  }

  #peek(): string {
    return this.#next;
  }

  /** Returns the next token, which is empty at the end of the text. */
  #take(): string {
    const token = this.#next;
    if (token === ',' && ++this.#commas >= SELECTOR_LIMITS.maxTerms)
      throw refuse(`more than ${SELECTOR_LIMITS.maxTerms} requirements and values`);
    TOKEN.lastIndex = this.#position;
    this.#next = TOKEN.exec(this.#text)?.[1] ?? '';
    this.#position = this.#next === '' ? this.#text.length : TOKEN.lastIndex;
    return token;
  }
}

const refuse = (why: string) => badRequest(`unable to parse requirement: ${why}`);
