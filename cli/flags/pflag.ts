import type { Command, Option } from 'commander';
import { boolOf } from '../../config/flag.ts';

/**
 * Rewrites a command line in the syntax of Kubernetes' programs for commander: underscores in names, `-v=2`, and
 * switches that leave the next word alone unless it is a boolean. Source: spf13/pflag; k8s.io/component-base/cli/flag.
 */
export function normalizeArguments(program: Command, args: readonly string[]): readonly string[] {
  const rest = [...args];
  const result: string[] = [];
  let command = program;
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') return [...result, word, ...rest];
    const { option, text } = findOption(command, word);
    if (option === undefined) {
      command = command.commands.find((each) => each.name() === word) ?? command;
      result.push(word);
      continue;
    }
    const takesNext = option.required || (option.optional && boolOf(rest[0] ?? '') !== undefined);
    result.push(...spell(option, text ?? (takesNext ? rest.shift() : undefined)));
  }
  return result;
}

function findOption(
  { options }: Command,
  word: string,
): { readonly option: Option | undefined; readonly text: string | undefined } {
  const [, name, text] = /^(--[^=]+)(?:=(.*))?$/s.exec(word) ?? [];
  if (name !== undefined) return { option: options.find(({ long }) => long === name.replaceAll('_', '-')), text };
  const [, letter, attached] = /^(-[a-z])(?:=?(.+))?$/s.exec(word) ?? [];
  return {
    option: options.find(({ short, long }) => letter && (short === letter || long === `-${letter}`)),
    text: attached,
  };
}

function spell(option: Option, text: string | undefined): readonly string[] {
  const { long = option.flags, required, optional } = option;
  if (text === undefined) return [optional ? `${long}=true` : long];
  if (required || optional || boolOf(text) === undefined) return [`${long}=${text}`];
  // A switch that is not from a table takes no value.
  return boolOf(text) ? [long] : [];
}
