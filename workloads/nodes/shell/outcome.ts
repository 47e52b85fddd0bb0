import { calculate } from './expressions.ts';
import { type Files, resultOf } from './programs.ts';
import { type Command, type Part, parseScript, type Word } from './syntax.ts';

/** The outcome of a command line, derived from its text. Nothing is executed. */
export interface Outcome {
  /** Infinity: it never ends. */
  readonly runMs: number;
  readonly exitCode: number;
  /** False if the command also runs a program whose run time is unknown and that is assumed to succeed. */
  readonly isExact: boolean;
  /** What it prints. Undefined unless all of it is known. */
  readonly output: string | undefined;
}

export interface Surroundings {
  /** The known variables. Any other has an unknown value, since an image may define it. */
  readonly variables?: ReadonlyMap<string, string> | undefined;
  readonly files?: Files | undefined;
}

/** Beyond these bounds, the outcome is unknown. Sizes are in characters; `expanded` counts all expanded words. */
const LIMITS = { script: 4096, commands: 2000, expanded: 1 << 17 } as const;
const UNKNOWN: Outcome = { runMs: 0, exitCode: 0, isExact: false, output: undefined };
const NO_FILES: Files = { has: () => undefined, set: () => undefined, forget: () => undefined };
const SHELLS = ['sh', 'bash', 'ash', 'dash'];

/** Derives the outcome of a single command, or of the script after `sh -c`. */
export function outcomeOf(words: readonly string[], { variables, files = NO_FILES }: Surroundings = {}): Outcome {
  const outcome = derive(words, new Map(variables), files);
  if (outcome === UNKNOWN) files.forget();
  return outcome;
}

function derive(words: readonly string[], variables: Map<string, string>, files: Files): Outcome {
  const [program = '', ...rest] = words;
  if (!SHELLS.includes(nameOf(program))) {
    const result = resultOf(nameOf(program), rest, files);
    return result === undefined ? UNKNOWN : { ...result, isExact: true };
  }
  const at = rest.findIndex((word) => !word.startsWith('-'));
  const flags = rest.slice(0, at).filter((flag) => !flag.startsWith('--'));
  const text = rest[at];
  if (text === undefined || text.length > LIMITS.script || !flags.join('').includes('c')) return UNKNOWN;
  const script = parseScript(text);
  return script === undefined ? UNKNOWN : new Shell(variables, files, flags.join('').includes('e')).run(script);
}

const nameOf = (program: string): string => program.slice(program.lastIndexOf('/') + 1);

/** Leaves a loop, a shell, or the whole simulation when the control flow depends on something unknown. */
type Jump = 'break' | 'continue' | 'exit' | 'unknown';

class Shell {
  #variables: Map<string, string>;
  readonly #files: Files;
  #stopsOnError: boolean;
  #nowMs = 0;
  /** When the last background job ends. */
  #jobsEndMs = 0;
  #status = 0;
  #jump: Jump | undefined;
  /** How many results were assumed so far. */
  #guesses = 0;
  /** Whether `#status` is one of them. */
  #isGuessed = false;
  #output: string | undefined = '';
  #commands = 0;
  #expanded = 0;

  constructor(variables: Map<string, string>, files: Files, stopsOnError: boolean) {
    this.#variables = variables;
    this.#files = files;
    this.#stopsOnError = stopsOnError;
  }

  run(script: Command): Outcome {
    this.#run(script, false);
    if (this.#jump === 'unknown') return UNKNOWN;
    const isEndless = this.#nowMs === Number.POSITIVE_INFINITY;
    const exitCode = isEndless ? 0 : this.#status;
    return { runMs: this.#nowMs, exitCode, isExact: isEndless || this.#guesses === 0, output: this.#output };
  }

  get #isOver(): boolean {
    return this.#jump !== undefined || this.#nowMs === Number.POSITIVE_INFINITY;
  }

  /** `isTested`: a failure does not end the script, even with `set -e`. */
  #run(command: Command, isTested: boolean): void {
    if (this.#isOver) return;
    if (++this.#commands > LIMITS.commands) this.#jump = 'unknown';
    switch (command.kind) {
      case 'sequence':
        if (command.commands.length === 0) this.#status = 0;
        for (const one of command.commands) this.#run(one, isTested);
        return;
      case '&&':
      case '||':
        this.#andOr(command, isTested);
        return;
      case 'not':
        this.#run(command.command, true);
        if (!this.#isOver) this.#status = this.#status === 0 ? 1 : 0;
        return;
      case 'if':
        this.#run(this.#test(command.condition) ? command.body : command.otherwise, isTested);
        return;
      case 'while':
        this.#while(command, isTested);
        return;
      case 'for':
        this.#for(command, isTested);
        return;
      case 'background':
        this.#background(command.command);
        return;
      case 'opaque':
        this.#guess();
        return;
      case 'subshell':
        this.#subshell(command.command, isTested);
        break;
      case 'simple':
        this.#simple(command.words, command.outputs);
    }
    if (this.#stopsOnError && !isTested && this.#status !== 0) this.#jump ??= 'exit';
  }

  #andOr({ kind, left, right }: Extract<Command, { kind: '&&' | '||' }>, isTested: boolean): void {
    this.#run(left, true);
    if (this.#isOver || (this.#status === 0) !== (kind === '&&')) return;
    const isGuessed = this.#isGuessed;
    this.#run(right, isTested);
    // A guard such as `[ -z "$PASSWORD" ] && exit 1` must not fail a script on a guess.
    if (isGuessed && this.#status !== 0 && this.#jump === 'exit') this.#jump = 'unknown';
  }

  #test(condition: Command): boolean {
    const guesses = this.#guesses;
    this.#run(condition, true);
    if (this.#guesses > guesses) this.#jump = 'unknown';
    return this.#status === 0;
  }

  #while({ condition, body, mayLeave }: Extract<Command, { kind: 'while' }>, isTested: boolean): void {
    if (!mayLeave && isConstant(condition) && this.#test(condition)) {
      const printed = this.#output?.length;
      this.#run(body, true);
      if (this.#jump !== undefined || this.#output?.length !== printed) this.#output = undefined;
      [this.#nowMs, this.#jump] = [Number.POSITIVE_INFINITY, undefined];
      return;
    }
    while (this.#test(condition) && this.#iterate(body, isTested));
    if (!this.#isOver) this.#status = 0;
  }

  #for({ name, words, body }: Extract<Command, { kind: 'for' }>, isTested: boolean): void {
    for (const value of words.flatMap((word) => this.#fields(word))) {
      if (value === undefined) this.#jump = 'unknown';
      else this.#variables.set(name, value);
      if (!this.#iterate(body, isTested)) return;
    }
  }

  /** Runs the body of a loop, and reports whether the loop goes on. */
  #iterate(body: Command, isTested: boolean): boolean {
    this.#run(body, isTested);
    const jump = this.#jump;
    if (jump === 'break' || jump === 'continue') this.#jump = undefined;
    return jump !== 'break' && !this.#isOver;
  }

  #subshell(command: Command, isTested: boolean): void {
    const variables = this.#variables;
    const stopsOnError = this.#stopsOnError;
    this.#variables = new Map(variables);
    this.#spend(variables.size);
    this.#run(command, isTested);
    [this.#variables, this.#stopsOnError] = [variables, stopsOnError];
    if (this.#jump !== 'unknown') this.#jump = undefined;
  }

  #background(command: Command): void {
    const nowMs = this.#nowMs;
    const printed = this.#output?.length;
    this.#subshell(command, true);
    if (this.#output?.length !== printed) this.#output = undefined;
    this.#jobsEndMs = Math.max(this.#jobsEndMs, this.#nowMs);
    [this.#nowMs, this.#status] = [nowMs, 0];
  }

  #guess(): void {
    this.#guesses++;
    this.#files.forget();
    [this.#status, this.#isGuessed, this.#output] = [0, true, undefined];
  }

  #simple(words: readonly Word[], outputs: readonly Word[]): void {
    const isExport = literalOf(words[0]) === 'export';
    const firstWord = isExport ? words.length : words.findIndex((word) => assignedBy(word) === undefined);
    if (firstWord < 0 || isExport) {
      this.#assign(words);
      return;
    }
    const [first, ...args] = words.slice(firstWord).flatMap((word) => this.#fields(word));
    const paths = outputs.map((word) => this.#text(word));
    if (this.#isOver) return;
    for (const path of paths) {
      if (path === undefined) this.#files.forget();
      else this.#files.set(path, true);
    }
    const replacesShell = first === 'exec' && args.length > 0;
    const name = nameOf((replacesShell ? args.shift() : first) ?? '');
    if (!this.#builtIn(name, args)) this.#program(name, args, outputs.length === 0);
    if (replacesShell) this.#jump ??= 'exit';
  }

  #assign(words: readonly Word[]): void {
    const guesses = this.#guesses;
    for (const word of words) {
      const name = assignedBy(word);
      if (name === undefined) continue;
      const value = this.#text(word)?.slice(name.length + 1);
      if (value === undefined) this.#variables.delete(name);
      else this.#variables.set(name, value);
    }
    [this.#status, this.#isGuessed] = [0, this.#guesses > guesses];
  }

  /** Runs a command that changes the shell itself, and reports whether `name` is one. */
  #builtIn(name: string, args: readonly (string | undefined)[]): boolean {
    if (name === 'exit' && args.length > 0) {
      if (/^\d{1,9}$/.test(args[0] ?? '')) this.#status = Number(args[0]) & 255;
      else this.#guess();
    } else if (name === 'wait') this.#nowMs = Math.max(this.#nowMs, this.#jobsEndMs);
    else if (name === 'set' && /^[-+]\w*e/.test(args[0] ?? '')) this.#stopsOnError = args[0]?.[0] === '-';
    else if (name === 'exec') this.#output = undefined;
    else if (!['exit', 'set', 'break', 'continue'].includes(name)) return false;
    if (name === 'exit' || name === 'break' || name === 'continue') this.#jump = name;
    if (name !== 'exit') this.#status = 0;
    return true;
  }

  #program(name: string, args: readonly (string | undefined)[], prints: boolean): void {
    const result = resultOf(name, args, this.#files);
    if (result === undefined) {
      this.#guess();
      return;
    }
    if (prints && this.#output !== undefined)
      this.#output = result.output === undefined ? undefined : this.#output + result.output;
    this.#spend(result.output?.length ?? 0);
    [this.#status, this.#isGuessed] = [result.exitCode, false];
    this.#nowMs += result.runMs;
  }

  /** Expands a word into fields. An unknown value and a file name pattern give one unknown field. */
  #fields(word: Word): readonly (string | undefined)[] {
    const text = this.#text(word);
    const unquoted = word.filter(({ quoted }) => !quoted);
    if (text === undefined || unquoted.some((part) => part.kind === 'text' && /[*?~]|\{[^{]*\}/.test(part.text)))
      return [undefined];
    if (unquoted.every(({ kind }) => kind === 'text')) return [text];
    if (unquoted.length < word.length) return [/\s/.test(text) ? undefined : text];
    return text.split(/\s+/).filter((field) => field !== '');
  }

  #text(word: Word): string | undefined {
    const pieces = word.map((part) => this.#value(part));
    this.#spend(pieces.reduce((sum, piece) => sum + 1 + (piece?.length ?? 0), 0));
    return pieces.includes(undefined) || this.#isOver ? undefined : pieces.join('');
  }

  #spend(characters: number): void {
    this.#expanded += characters;
    if (this.#expanded > LIMITS.expanded) this.#jump = 'unknown';
  }

  #value(part: Part): string | undefined {
    switch (part.kind) {
      case 'text':
        return part.text;
      case 'variable':
        return part.name === '?' && !this.#isGuessed ? String(this.#status) : this.#variables.get(part.name);
      case 'arithmetic': {
        this.#spend(part.text.length);
        const tokens = (part.text.match(/\$\{\w+\}|\$?\w+|[=!<>]=|\S/g) ?? []).map(
          (token) => this.#variables.get(token.replace(/^\$\{?|\}$/g, '')) ?? token,
        );
        return calculate(tokens)?.toString();
      }
      case 'output': {
        const outer = this.#output;
        this.#output = '';
        this.#subshell(part.command, true);
        const text: string | undefined = this.#output;
        this.#output = outer;
        return text?.trimEnd();
      }
    }
  }
}

function literalOf(word: Word | undefined): string | undefined {
  const [part] = word ?? [];
  return part?.kind === 'text' && !part.quoted ? part.text : undefined;
}

/** Returns the variable that a word of the form `NAME=value` sets. */
const assignedBy = (word: Word): string | undefined => /^([A-Za-z_]\w*)=/.exec(literalOf(word) ?? '')?.[1];

/** Reports whether a condition has the same result each time, such as `true` or `sleep 5`. */
function isConstant(condition: Command): boolean {
  if (condition.kind === 'sequence') return condition.commands.every(isConstant);
  if (condition.kind !== 'simple') return false;
  return /^(?:true|:|sleep [\d.]+[smhd]?|\[ \w+ \])$/.test(
    condition.words.map((word) => (word.length === 1 ? literalOf(word) : undefined) ?? '$').join(' '),
  );
}
