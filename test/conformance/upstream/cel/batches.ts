import { Prng } from '../../../../base/prng.ts';
import { Expressions } from './expressions.ts';
import type { Batch } from './outcome.ts';
import { type Declarations, type Form, formOf, MACROS, type Signature, SYNTAX, signatureText } from './signatures.ts';
import { subjectOf } from './subject.ts';

/** Reports whether an overload is only called by the expansion of a macro or of `a.?b`. */
export const isInternal = ({ name }: Signature): boolean => /@(?!in$)/.test(name) || name === '_?._';

function formsOf({ overloads }: Declarations): readonly Form[] {
  const callable = overloads
    // Only an admission request has an authorizer. The cases in apiserver/cases call its functions.
    .filter((signature) => !isInternal(signature) && !signature.params[0]?.includes('authorization'))
    .sort((a, b) => (signatureText(a) < signatureText(b) ? -1 : 1));
  return [...callable.map(formOf), ...MACROS, ...SYNTAX];
}

/** Returns two expressions for each overload and macro: one on typed data, and one on dynamic data. */
export function batchesOf(seed: number, declarations: Declarations): readonly Batch[] {
  const random = new Prng(seed);
  const forms = formsOf(declarations);
  return [true, false].map((isTyped) => {
    const { schema, self, paths } = subjectOf(random);
    const generator = new Expressions(random, forms, paths);
    const expressions = forms.map((form) => generator.of(form));
    return isTyped ? { schema, self, expressions } : { self, expressions };
  });
}

const OF_DEVICE = new Map([
  ['string', ['device.driver', "device.attributes['a.io'].model"]],
  ['bool', ['device.allowMultipleAllocations']],
  ['dyn', ["device.attributes['a.io']['model']"]],
  ['map(string, string)', ["device.attributes['a.io']"]],
  ['kubernetes.Quantity', ["device.capacity['a.io'].memory"]],
]);

/** Returns device selectors, many of which bind a variable. */
export function selectorsOf(seed: number, declarations: Declarations): readonly string[] {
  const forms = formsOf(declarations);
  const generator = new Expressions(new Prng(seed), forms, OF_DEVICE);
  const bind = {
    name: 'bind',
    template: 'cel.bind(x, $0, $1)',
    params: ['A', 'bool'],
    result: 'bool',
    locals: { x: 'A' },
  };
  return forms.filter(({ result }) => result === 'bool').flatMap((form) => [generator.of(form), generator.of(bind)]);
}
