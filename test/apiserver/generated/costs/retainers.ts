import { readFileSync } from 'node:fs';
import { groupBy } from '../../../../apiserver/scheme/lists.ts';

const LEAST_BYTES = 8000;
const SHOWN = { paths: 8, steps: 9 };

/**
 * Returns the paths in a heap snapshot that keep the most bytes of padded texts and buffers alive. `marker` matches a
 * padded text, and its match is shown.
 */
export function retainersIn(snapshotPath: string, marker: RegExp): readonly string[] {
  const { snapshot, nodes, edges, strings } = JSON.parse(readFileSync(snapshotPath, 'latin1'));
  // A node is its type, name, id, size and number of edges; an edge is its type, name and target.
  const width: number = snapshot.meta.node_fields.length;
  const [edgeTypes] = snapshot.meta.edge_types;
  const firstEdges = [0];
  for (let node = 0; node < nodes.length; node += width)
    firstEdges.push((firstEdges.at(-1) ?? 0) + 3 * nodes[node + 4]);
  const parents = new Map<number, readonly [node: number, edge: number]>([[0, [0, 0]]]);
  for (const [node] of parents)
    for (let edge = firstEdges[node / width] ?? 0; edge < (firstEdges[node / width + 1] ?? 0); edge += 3)
      if (edgeTypes[edges[edge]] !== 'weak' && !parents.has(edges[edge + 2]))
        parents.set(edges[edge + 2], [node, edge]);
  const nameOf = (node: number): string => strings[nodes[node + 1]];
  const pathTo = (node: number, steps: number): string => {
    const [parent = 0, edge = 0] = parents.get(node) ?? [];
    if (parent === 0 || steps === 0) return '';
    const name = /element|hidden/.test(edgeTypes[edges[edge]]) ? '0' : strings[edges[edge + 1]];
    return `${pathTo(parent, steps - 1)} ${marker.test(nameOf(parent)) ? 'text' : nameOf(parent).slice(0, 30)}.${/^\d/.test(name) || marker.test(name) ? '*' : name.slice(0, 30)}`;
  };
  const found = [...parents.keys()].filter(
    (node) =>
      nodes[node + 3] >= LEAST_BYTES && (marker.test(nameOf(node)) || nameOf(node).includes('JSArrayBufferData')),
  );
  return [...groupBy(found, (node) => pathTo(node, SHOWN.steps))]
    .map(([path, same]) => ({ path, same, bytes: same.reduce((sum, node) => sum + nodes[node + 3], 0) }))
    .sort((a, b) => b.bytes - a.bytes)
    .slice(0, SHOWN.paths)
    .map(({ path, same, bytes }) => {
      const markers = new Set(same.map((node) => marker.exec(nameOf(node))?.[0] ?? 'buffers'));
      return `${(bytes / 1e6).toFixed(1)} MB in ${same.length} of ${[...markers].join(' ')}:${path}`;
    });
}
