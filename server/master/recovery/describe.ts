/** Presents a plan. It shows no key and no value of a setting. */

import { counted } from '../../../base/counted.ts';
import { nameArchive, urlIn } from '../backup/naming.ts';
import { parseRotation, reachedPhase } from '../state/keys/rotation.ts';
import { REVOCATIONS } from '../state/revocations.ts';
import { RELEASE_KEY, releaseIn } from '../state/settings/release.ts';
import { policyOf } from '../state/settings/topics.ts';
import { applyChanges, differingNames } from '../state/settings/values.ts';
import { caHashOf } from '../state/token.ts';
import { nextSettings } from './commit.ts';
import { type ConsequencesSummary, consequenceRows } from './describe-consequences.ts';
import { CONTROLLERS_PAUSE } from './pause.ts';
import { type GenerationPlan, lostHistories } from './plan.ts';
import { OTHER_STORES } from './settings.ts';

/** The writes of one history that the point lacks. */
export interface Loss {
  readonly place: string;
  readonly writes: number;
  readonly revision: number;
  readonly time: string | undefined;
}

/** A plan as `-o json` prints it. */
export interface PlanSummary {
  readonly generation: number;
  /** The revision of the point, and the one at which the store would continue now. */
  readonly revision: number;
  readonly firstRevision: number;
  /** The timelines and masters that were compared with the point. */
  readonly checked: readonly string[];
  readonly losses: readonly Loss[];
  /** Why more may be lost. */
  readonly unknownLosses: readonly string[];
  /** The time at which the newest history ends, if that is an archive's. */
  readonly checkedUntil: string | undefined;
  readonly keys: { readonly from: string; readonly caHash: string; readonly replaced: boolean };
  readonly revocations: { readonly total: number; readonly added: number };
  readonly deletedTokens: readonly string[];
  readonly release: string;
  /** The settings that have changed since the point, by the value that they get. */
  readonly settings: { readonly ofPoint: readonly string[]; readonly newest: readonly string[] };
  /** Absent in a scheduled proof. */
  readonly consequences?: ConsequencesSummary | undefined;
  readonly controllers: 'paused' | 'running';
  readonly warnings: readonly string[];
}

/** The result of a command: its plan, and what it has done or would do. */
export interface Outcome {
  /** Absent if no generation begins. */
  readonly summary?: PlanSummary;
  readonly lines: readonly string[];
}

export function summarizePlan(plan: GenerationPlan): PlanSummary {
  const { generation, point, keys, settings, known, revocations, deletedTokens, source } = plan;
  const differing = (from: typeof settings): readonly string[] =>
    differingNames(settings.values, from.values).filter(
      (name) => name !== RELEASE_KEY && policyOf(name) !== 'detached' && !(name in (source.flags ?? {})),
    );
  const { forecast } = plan;
  const added = revocations.length;
  const untilMs = plan.evidence.histories.at(-1)?.head.timeMs;
  return {
    generation: generation.number,
    revision: point.revision,
    firstRevision: generation.firstRevision,
    checked: plan.evidence.histories.map(({ place }) => place),
    losses: lossesOf(plan),
    unknownLosses: plan.evidence.unknown,
    checkedUntil: untilMs === undefined ? undefined : new Date(untilMs).toISOString(),
    keys: { from: keys.place, caHash: caHashOf(keys.authorities['ca.crt']), replaced: plan.replacesCas },
    revocations: { total: (REVOCATIONS.in(point.records)?.length ?? 0) + added, added },
    deletedTokens,
    release: releaseIn(settings.values),
    settings: { ofPoint: differing(known.newest), newest: differing(known.point) },
    consequences: forecast && { effects: forecast.effects, kinds: forecast.kinds, unknown: forecast.unknown },
    controllers: plan.pausesControllers || CONTROLLERS_PAUSE.revisionIn(point.records) > 0 ? 'paused' : 'running',
    warnings: [...plan.warnings, ...findDroppedChange(plan), ...adviceOf(plan)],
  };
}

/** Returns the writes that each history has after the point. */
export function lossesOf(plan: GenerationPlan): readonly Loss[] {
  const { point } = plan;
  return lostHistories(plan).map(({ place, head: { revision, timeMs }, fromRevision }) => ({
    place,
    revision,
    time: timeMs === undefined ? undefined : new Date(timeMs).toISOString(),
    writes: revision - Math.max(point.revision, fromRevision),
  }));
}

/** Returns the words for a loss. */
export const describeLoss = ({ place, writes, revision, time }: Loss): string =>
  `at least ${counted(writes, 'write')} in ${place}, up to revision ${revision}${time === undefined ? '' : ` (${time})`}`;

/**
 * Returns a warning if the plan ends a change of the settings that the masters were trying. Any new version of the
 * settings does that.
 */
function findDroppedChange(plan: GenerationPlan): readonly string[] {
  const { stored, newest } = plan.known;
  if (stored?.change === undefined || nextSettings(plan) === undefined) return [];
  const { current, change } = stored;
  if (newest.version >= change.version) return [];
  const missing = differingNames(change.values, applyChanges(plan.settings.values, plan.source.flags ?? {}));
  // A restore takes these only from its flags, and the change may have finished in another archive.
  const isDetached = (name: string): boolean => plan.source.kind === 'restore' && policyOf(name) === 'detached';
  const names = differingNames(change.values, current.values).filter(
    (name) => missing.includes(name) && !isDetached(name),
  );
  return names.length === 0 ? [] : [`an unfinished change of ${names.join(', ')} is dropped; repeat its command`];
}

function* adviceOf({ source, point, evidence, rotation, known }: GenerationPlan): Iterable<string> {
  const ahead = evidence.histories.findLast(
    ({ head, timeline, movedTo }) => timeline && !movedTo && head.revision > point.revision,
  );
  if (source.kind === 'recovery' && ahead !== undefined)
    yield `the archive is ahead of this master. Its writes stay in timeline ${ahead.timeline?.number}; to continue with them instead, restore that timeline (docs/backup/recovery.md#everything-is-lost)`;
  if (source.kind === 'resume' && evidence.unchecked.length > 0)
    yield 'if the plan of another master shows another CA, the two cannot connect; repeat this command when the archive is reachable';
  for (const { values } of known.newest.unchecked ?? [])
    if (!evidence.asked.includes(urlIn(values)))
      yield `an earlier recovery could not check the archive ${nameArchive(values)}, which may have later writes and revocations`;
  if (rotation !== undefined && parseRotation(rotation).phase !== 'complete')
    yield `a rotation of the CAs is unfinished; continue it with keelson certs rotate --ca${reachedPhase(parseRotation(rotation)) === 'trusting' ? '' : ' --finish'}`;
  const isDetached = (name: string): boolean =>
    source.kind === 'restore' && source.flags !== undefined && name in known.newest.values && !(name in source.flags);
  if (isDetached('backup-url'))
    yield 'the restored cluster makes no backup until you run keelson config set backup-url=... backup-key-file=...';
  if (isDetached(OTHER_STORES))
    yield `the restored cluster keeps Events in its own store until you run keelson config set ${OTHER_STORES}=...`;
}

const CONTROLLERS = {
  paused:
    'paused, unlike kubelets and outside controllers. When you have acted on this plan, run keelson controllers resume',
  running: 'start with the master; to pause them, see docs/reference/recovery-plan.md#paused-controllers',
} as const;

/** Returns the lines of a plan. */
export function describePlan(summary: PlanSummary): readonly string[] {
  const { losses, checked, keys, revocations, deletedTokens, settings } = summary;
  const listed = (names: readonly string[], what: string): readonly string[] =>
    names.length === 0 ? [] : [`${what}: ${names.join(', ')}`];
  const lost = losses.map(describeLoss);
  lost.push(...summary.unknownLosses.map((reason) => `unknown: ${reason}`));
  const until = summary.checkedUntil === undefined ? '' : ` up to ${summary.checkedUntil}; any later ones are lost`;
  const unseen =
    checked.length === 0 ? 'unknown: there is nothing to compare with' : `none seen in ${checked.join(', ')}${until}`;
  const rows: Readonly<Record<string, readonly string[]>> = {
    Point: [`revision ${summary.revision}; clients list again, from revision ${summary.firstRevision} or later`],
    'Lost writes': lost.length === 0 ? [unseen] : lost,
    Keys: [
      `from ${keys.from}, with the CA sha256:${keys.caHash.slice(0, 16)}`,
      ...(keys.replaced ? ["they replace the point's, whose credentials and join tokens are invalid"] : []),
    ],
    Revocations: [
      `${revocations.total}, including ${revocations.added} from after the point`,
      ...listed(deletedTokens, 'deleted join tokens'),
    ],
    Settings: [
      `Kubernetes ${summary.release}`,
      ...listed(settings.ofPoint, 'go back to the point'),
      ...listed(settings.newest, 'keep their newest value'),
    ],
    ...(summary.consequences && consequenceRows(summary.consequences)),
    Controllers: [CONTROLLERS[summary.controllers]],
  };
  return [
    `Plan for generation ${summary.generation}:`,
    ...Object.entries(rows).flatMap(([label, lines]) =>
      lines.map((line, i) => `  ${(i === 0 ? `${label}:` : '').padEnd(14)}${line}`),
    ),
    ...summary.warnings.map((warning) => `Warning: ${warning}.`),
  ];
}
