import { type Deployment, deployment } from '../../../apiserver/api/apps/deployment.ts';
import type { Tools } from '../../../apiserver/controller-api/record.ts';
import {
  annotationsFrom,
  isSameTemplate,
  parseRevision,
  ROLLBACK_TO,
  revisionOf,
  templateOf,
} from './deployment-revisions.ts';
import type { Revisions } from './deployment-sets.ts';

/**
 * Rolls back to the revision that an annotation names (0: the one before), as clients of the old API groups request it.
 * kubectl changes the template itself. Source: pkg/controller/deployment/rollback.go.
 */
export async function rollBack(tools: Tools, one: Deployment, { all }: Revisions): Promise<void> {
  const asked = parseRevision(one.metadata.annotations?.[ROLLBACK_TO]);
  const [, last = 0n] = all.map(revisionOf).sort((a, b) => Number(b - a));
  const revision = asked === 0n ? last : asked;
  const target = revision === 0n ? undefined : all.find((set) => revisionOf(set) === revision);
  const warn = (reason: string, message: string): void => tools.event(one, { type: 'Warning', reason, message });
  const isSame = target !== undefined && isSameTemplate(target.spec.template, one.spec.template);
  if (target === undefined)
    warn(
      'DeploymentRollbackRevisionNotFound',
      revision === 0n ? 'Unable to find last revision.' : 'Unable to find the revision to rollback to.',
    );
  else if (isSame)
    warn(
      'DeploymentRollbackTemplateUnchanged',
      `The rollback revision contains the same template as current deployment "${one.metadata.name}"`,
    );
  await tools.update<Deployment>(deployment, one, (draft) => {
    if (target !== undefined && !isSame) {
      draft.spec.template = templateOf(target);
      draft.metadata.annotations = annotationsFrom(draft, target);
    }
    delete draft.metadata.annotations?.[ROLLBACK_TO];
  });
  if (target === undefined || isSame) return;
  const message = `Rolled back deployment "${one.metadata.name}" to revision ${revision}`;
  tools.event(one, { type: 'Normal', reason: 'DeploymentRollback', message });
}
