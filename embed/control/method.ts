import { type Check, checkFields } from '../options.ts';

/** Takes the JSON object of a request, and returns or resolves to its result. Errors: TypeError for bad arguments. */
export type Method = (args: object) => unknown;

/** The methods of an interface, by name. */
export type Methods = Readonly<Record<string, Method>>;

/** For an argument that the cluster checks itself, so that all languages get the same message. */
export const checkedLater: Check = () => undefined;

/** Returns a method that accepts only the arguments in `checks`, and needs those in `required`. */
export function method<Args extends object>(
  checks: Readonly<Record<keyof Args, Check>>,
  run: (args: Args) => unknown,
  { required }: { readonly required?: readonly (keyof Args & string)[] } = {},
): Method {
  return (args) => {
    checkFields(args, checks, required);
    return run(args as Args);
  };
}

/** Returns a method that accepts no arguments. */
export function withoutArguments(run: () => unknown): Method {
  return (args) => {
    const [name] = Object.keys(args);
    if (name !== undefined) throw new TypeError(`unknown option "${name}"; the method takes none`);
    return run();
  };
}
