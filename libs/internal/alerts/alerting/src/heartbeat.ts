/** An alert that always fires. An outside service raises the alarm when its notifications stop. */
import type { AlertIdentity, Rule } from './rule.ts';

export const HEARTBEAT = 'RingwatchHeartbeat';

export function heartbeatRule(intervalMs: number): Rule {
  return {
    key: HEARTBEAT,
    name: HEARTBEAT,
    group: 'ringwatch-heartbeat',
    intervalMs,
    expression: 'vector(1)',
    forMs: 0,
    keepFiringForMs: 0,
    labels: { severity: 'none' },
    annotations: { summary: 'ringwatch evaluates rules and sends alerts. This alert always fires.' },
    limit: 1,
    isBuiltIn: true,
  };
}

export function isHeartbeat({ labels }: AlertIdentity): boolean {
  return labels['alertname'] === HEARTBEAT;
}
