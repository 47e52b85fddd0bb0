import { PROFILES } from '../profiles/catalogue.ts';
import type { MutationResult } from './run.ts';

/** Returns the page of results. `maxSeeds` is the number of seeds that each bug was given. */
export function mutationPage(results: readonly MutationResult[], maxSeeds: number): string {
  const rows = results.map(({ mutation, checker, seeds, seconds }) => {
    const by = checker ?? '**not found**';
    return `| ${mutation.name} | ${mutation.story} | ${by} | ${mutation.profile} | ${seeds} | ${seconds.toFixed(1)} |`;
  });
  const found = results.filter(({ checker }) => checker !== undefined);
  const most = Math.max(0, ...found.map(({ seeds }) => seeds));
  const profiles = [...new Set(results.map(({ mutation }) => mutation.profile))].sort();
  return `# Planted bugs

\`npm run mutations\` generates this page. It plants each known bug in a copy of the build (\`chaos/mutations\`), and
runs the simulator with the seeds 1 to ${maxSeeds} of the bug's profile until a checker reports a violation. A detection counts
only if the same seed passes without the bug. **${found.length} of ${results.length} are found, each within ${most} seeds.**

*members* means that a member stopped, failed an assertion, could not start or made no progress. The seconds were
measured on a busy machine, and include the run without the bug.

| bug | description | found by | profile | seeds | seconds |
|---|---|---|---|---|---|
${rows.join('\n')}

| profile | scenario |
|---|---|
${profiles.map((name) => `| ${name} | ${PROFILES[name].story} |`).join('\n')}
`;
}
