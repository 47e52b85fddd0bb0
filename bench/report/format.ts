import { median } from '../report.ts';
import { marked } from '../rounds.ts';
import { type Machine, machineText, type Stamp } from './machine.ts';

/** Returns the median with three significant digits, or a dash if there are no values. */
export function figure(values: readonly number[], digits = 3): string {
  return values.length === 0 ? '–' : median(values).toLocaleString('en', { maximumSignificantDigits: digits });
}

/** Wraps a paragraph at 120 columns. */
export const wrap = (text: string): string => text.replace(/(.{1,120})(?: |$)/g, '$1\n').trimEnd();

interface Caveats {
  readonly isDisturbed: boolean;
  readonly isGeneratorBound: boolean;
  /** The runs of Keelson, then those of the other side. */
  readonly sides: readonly (readonly { readonly errors: number }[])[];
}

/** Returns the name of a load, followed by every reason to distrust its figures. */
export function loadLabel(name: string, { isDisturbed, isGeneratorBound, sides }: Caveats): string {
  const errors = sides.map((runs) => runs.reduce((sum, run) => sum + run.errors, 0));
  return [
    marked(name, isDisturbed),
    ...(isGeneratorBound ? ['(generator-bound)'] : []),
    ...(errors.some((count) => count > 0) ? [`**errors: ${errors.join(' / ')}**`] : []),
  ].join(' ');
}

/** Returns the last section of a page: the machine, and each command that contributed figures. */
export function sources(machine: Machine, stamps: readonly Stamp[]): string {
  const rows = new Set(stamps.map(({ date, commit, command }) => `| ${date} | ${commit} | \`${command}\` |`));
  const head = ['| date | commit | command |', '|---|---|---|'];
  return ['## Machine and commands', '', `${machineText(machine)}.`, '', ...head, ...rows].join('\n');
}
