import type { TreeNode } from './contract.ts';

/** The health that a column indicates. `waiting` is not ready yet; `failed` does not recover by itself. */
export type Health = 'well' | 'waiting' | 'failed';

type Column = TreeNode['columns'][number];

/** Returns the health that a `kubectl get` column indicates for its object. */
export function healthOf({ columns }: Pick<TreeNode, 'columns'>, { name, value }: Column): Health {
  if (name === 'Status') {
    if (/BackOff|Err|Invalid|CannotRun|Exceeded|Failed|Evicted|OOMKilled|Unschedulable|NotReady|Lost/.test(value))
      return 'failed';
    return /^(?:Pending|Unknown)/.test(value) ? 'waiting' : 'well';
  }
  // Custom resources name the column after a condition.
  if (name === 'Ready' && /^(?:False|Unknown)$/.test(value)) return 'waiting';
  // Matches values such as `1/3`. ReplicaSets and DaemonSets have the two numbers in separate columns.
  const [, has, wants] = /^(\d+)\/(\d+)$/.exec(value) ?? ['', value, name === 'Ready' ? desiredOf(columns) : undefined];
  return Number(has) < Number(wants) && !columns.some(isOver) ? 'waiting' : 'well';
}

const desiredOf = (columns: readonly Column[]): string | undefined =>
  columns.find(({ name }) => name === 'Desired')?.value;

/** The containers of a completed Pod are not ready, which is not a problem. */
const isOver = ({ name, value }: Column): boolean => name === 'Status' && /^(?:Completed|Succeeded)$/.test(value);

/** Returns the columns that show a problem. A running Job has none. */
export function problemColumns(node: Pick<TreeNode, 'columns'>): readonly Column[] {
  return node.columns.filter((column) => column.name !== 'Completions' && healthOf(node, column) !== 'well');
}

/** Ranks an object's own state: 3 has failed, 2 waits with a warning, 1 waits, and 0 is well. */
export function severityOf(node: TreeNode): number {
  const columns = problemColumns(node);
  if (columns.length === 0) return 0;
  if (columns.some((column) => healthOf(node, column) === 'failed')) return 3;
  return node.events.some(({ warning }) => warning) ? 2 : 1;
}

/** Returns the highest severity of an object and its dependents. */
export const worstOf = (node: TreeNode): number =>
  node.owned.reduce((worst, each) => Math.max(worst, worstOf(each)), severityOf(node));

/** Sorts objects by a severity, the highest first. Equal ones keep their order. */
export const worstFirst = (nodes: readonly TreeNode[], rank: (node: TreeNode) => number): readonly TreeNode[] =>
  nodes
    .map((node) => ({ node, severity: rank(node) }))
    .sort((a, b) => b.severity - a.severity)
    .map(({ node }) => node);
