export { severityOfAlert } from './alert-severity.ts';
export { describeBackends, withoutCredentials } from './backends.ts';
export { CHECKS, FAILING_METRIC, READINESS, UNCONFIGURED, UNCONFIGURED_CHECKS } from './checks.ts';
export { formatHolds, formatTime } from './clock-holds.ts';
export { describeFormation, listProblems, nameOf, SILENT_MS } from './cluster-problems.ts';
export { compareViews } from './compare-views.ts';
export { describeUnconfigured } from './configuration-link.ts';
export type {
  Backend,
  BrokerEvidence,
  Evidence,
  FiringAlert,
  ProcessEvidence,
  Severity,
} from './evidence.ts';
export { listFindings, listStartWarnings, publishChecks, type Finding } from './findings.ts';
