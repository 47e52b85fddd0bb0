import { builtInResources } from '../../apiserver/api/built-ins.ts';
import type { ResourceDefinition } from '../../apiserver/registry/definition.ts';
import { echoServices } from './services.ts';

/** docs/reference/kinds.md, from the definitions that the API server serves. */
export function kindsPage(): string {
  const definitions = [...builtInResources(echoServices)].sort((a, b) => (a.kind < b.kind ? -1 : 1));
  const groups = [...new Set(definitions.map(({ group }) => group))].sort();
  return `# API kinds

This page is generated from the server's definitions (\`KEELSON_REWRITE=1 npm test -- apiserver/kinds\`); do not edit it.
\`kubectl api-resources\` prints the same list for a running server.

${groups
  .map(
    (group) =>
      `## ${group === '' ? 'Core' : group}\n\n${table(definitions.filter((definition) => definition.group === group))}`,
  )
  .join('\n\n')}

Define further kinds with CustomResourceDefinitions. Requests for any other kind get 404, as from kube-apiserver.
`;
}

function table(definitions: readonly ResourceDefinition[]): string {
  const rows = definitions.map(
    ({ kind, version, plural, shortNames, scope, verbs, subresources }) =>
      `| ${[
        kind,
        version,
        [plural, ...shortNames].map((name) => `\`${name}\``).join(', '),
        scope === 'Namespaced' ? 'yes' : 'no',
        subresources.map(({ name }) => `\`${name}\``).join(', '),
        verbs.join(', '),
      ].join(' | ')} |`,
  );
  return [
    '| kind | version | name in kubectl | namespaced | subresources | verbs |',
    '|---|---|---|---|---|---|',
    ...rows,
  ].join('\n');
}
