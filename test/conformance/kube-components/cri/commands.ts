/** The output and exit status of a command in a fake container; with `runs`, it continues until it is stopped. */
export interface Outcome {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
  readonly runs: boolean;
}

const ended = (exitCode: number, stdout = '', stderr = ''): Outcome => ({ stdout, stderr, exitCode, runs: false });

/** Simulates the few programs that every fake image has; an image's own program keeps running. */
export function outcomeOf([program = '', ...args]: readonly string[], input = ''): Outcome {
  switch (program) {
    case '':
    case 'sleep':
      return { ...ended(0, 'ready\n'), runs: true };
    case 'true':
      return ended(0);
    case 'false':
      return ended(1);
    case 'echo':
      return ended(0, `${args.join(' ')}\n`);
    case 'cat':
      return ended(0, input);
    default:
      return ended(127, '', `${program}: not found\n`);
  }
}
