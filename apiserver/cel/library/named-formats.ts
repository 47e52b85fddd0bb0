import { formatAccepts } from '../../scheme/formats.ts';
import {
  dns1035Label,
  dns1123Label,
  dns1123Subdomain,
  labelName,
  labelValue,
  nameValidator,
  qualifiedName,
  subdomainName,
} from '../../scheme/names.ts';
import { overload, type WrittenOverload } from '../functions.ts';
import { List, type Opaque, Optional } from '../values.ts';
import { urlProblem } from './urls.ts';

/** A named format for validating strings. Source: apiserver pkg/cel/library/format.go. */
export class Format implements Opaque {
  readonly typeName = 'kubernetes.NamedFormat';
  readonly name: string;
  readonly validator: (text: string) => readonly string[];
  /** The length of its pattern, by which its cost is counted. */
  readonly patternSize: number;
  constructor(name: string, patternSize: number, validator: (text: string) => readonly string[]) {
    this.name = name;
    this.patternSize = patternSize;
    this.validator = validator;
  }
  equals(other: Format): boolean {
    return this.name === other.name;
  }
}

const ofSchemas = (format: string, why: string) => (text: string) => (formatAccepts(format, text) ? [] : [why]);
const label1035 = nameValidator(dns1035Label);
type Validator = (text: string) => readonly string[];
const FORMATS: Readonly<Record<string, readonly [patternSize: number, validator: Validator]>> = {
  dns1123Label: [30, dns1123Label],
  dns1123Subdomain: [60, dns1123Subdomain],
  dns1035Label: [30, dns1035Label],
  qualifiedName: [60, qualifiedName],
  dns1123LabelPrefix: [30, (text) => labelName(text, true)],
  dns1123SubdomainPrefix: [60, (text) => subdomainName(text, true)],
  dns1035LabelPrefix: [30, (text) => label1035(text, true)],
  labelValue: [40, labelValue],
  uri: [1103, (text) => [urlProblem(text) ?? []].flat()],
  uuid: [70, ofSchemas('uuid', 'does not match the UUID format')],
  byte: [84, ofSchemas('byte', 'invalid base64')],
  date: [70, ofSchemas('date', 'invalid date')],
  datetime: [70, ofSchemas('datetime', 'invalid datetime')],
};
const formats = new Map(
  Object.entries(FORMATS).map(([name, [patternSize, validator]]) => [name, new Format(name, patternSize, validator)]),
);

function validate({ validator }: Format, text: string): Optional {
  const why = validator(text);
  return why.length === 0 ? Optional.none : new Optional(new List(why));
}

export const NAMED_FORMATS: readonly WrittenOverload[] = [
  ...[...formats].map(([name, format]) => overload(`format.${name}(): Format`, () => format)),
  overload('format.named(string): optional<Format>', (name: string) => new Optional(formats.get(name))),
  overload('Format->validate(string): optional<list<string>>', validate),
];
