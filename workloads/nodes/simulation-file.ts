import { readFileSync } from 'node:fs';
import { isYamlNull, parseYamlTrees } from '../../apiserver/scheme/yaml-tree.ts';
import { userText } from '../../io/user-text.ts';
import { NODE_LIMITS } from './limits.ts';
import { readRules, type SimulationRule } from './simulation-rules.ts';

/** Returns the rules in a simulation file, or an error message. */
export function readSimulationFile(bytes: Uint8Array): readonly SimulationRule[] | string {
  const read = userText(bytes);
  if ('fault' in read) return read.fault;
  try {
    const [list, second] = [...parseYamlTrees(read.text)].filter((tree) => !isYamlNull(tree));
    if (second !== undefined) return `line ${second.line}: the file has more than one document`;
    return list === undefined ? [] : readRules(list);
  } catch (error) {
    return messageOf(error);
  }
}

const messageOf = (error: unknown): string =>
  error instanceof Error ? (error.message.split('\n')[0] ?? '') : String(error);

/** The last valid rules of a file that may change. */
export class SimulationFile {
  /** Replaced by another array when the rules change. */
  rules: readonly SimulationRule[] = [];
  /** The reason why the file's current content is not in use. */
  problem: string | undefined;
  readonly #path: string;
  #bytes: Buffer | undefined;
  #emptySinceMs: number | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** Reads the file again. It is small, and a Pod that is created just after a change must see that change. */
  reread(nowMs: number): void {
    let bytes: Buffer;
    try {
      bytes = readFileSync(this.#path);
    } catch (error) {
      this.#bytes = undefined;
      this.#use(messageOf(error));
      return;
    }
    // A file is empty for a moment while it is saved.
    this.#emptySinceMs = bytes.length === 0 ? (this.#emptySinceMs ?? nowMs) : undefined;
    if (this.#emptySinceMs !== undefined && nowMs - this.#emptySinceMs < NODE_LIMITS.rereadMs) return;
    if (this.#bytes?.equals(bytes)) return;
    this.#bytes = bytes;
    this.#use(readSimulationFile(bytes));
  }

  #use(found: readonly SimulationRule[] | string): void {
    if (typeof found === 'string') this.problem = `${this.#path}: ${found}; the previous rules remain in use`;
    else [this.rules, this.problem] = [found, undefined];
  }
}
