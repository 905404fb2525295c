import type { FileRule } from '@ringwatch/alerting';
import { describeOutdatedMatchers } from '@ringwatch/prometheus-import';

/** Names each rule that spells a bound as Prometheus 2 does. */
export function listMatcherWarnings(rules: readonly FileRule[]): string[] {
  const documents = rules.map(({ document }) => document);
  return rules.flatMap(({ file, line, name, document }) =>
    describeOutdatedMatchers(document, documents).map(
      (message) => `${file}:${line}: warning: rule ${name}: ${message}`,
    ),
  );
}
