import { type Command, Option } from 'commander';
import { writeJson } from '../../apiserver/scheme/exact-json.ts';
import { printableJson } from '../../base/printable.ts';

/** Adds `-o text|json` to a command. The returned function prints in the chosen format. */
export function addOutput(command: Command): (data: unknown, text: string) => void {
  command.addOption(new Option('-o, --output <FORMAT>', 'text or json').choices(['text', 'json']).default('text'));
  return (data, text) => printLine(command.opts()['output'] === 'json' ? printableJson(data, writeJson) : text);
}

/** Prints one line on standard output. */
export const printLine = (line: string): void => void process.stdout.write(`${line}\n`);
