/** The rules of the health checks that have an alert. Their conditions last, so they fire at once. */
import { CHECKS, FAILING_METRIC } from '@ringwatch/health';
import { latest, worstOf, type Definition } from './definition.ts';

export const HEALTH_CHECKS: readonly Definition[] = CHECKS.flatMap(({ id, severity, advice, alert }) => {
  if (alert === undefined) return [];
  const { name, summary, labelsFrom } = alert;
  const failing = `${worstOf(`${FAILING_METRIC}{check="${id}"}`)} > 0`;
  return {
    name,
    expression: labelsFrom === undefined ? failing : `${latest(labelsFrom)} and on (job) ${failing}`,
    forMs: 0,
    severity: severity === 'problem' ? 'critical' : 'warning',
    summary,
    description: advice,
  };
});
