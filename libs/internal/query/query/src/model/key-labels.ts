/** The labels of an imported series, which are exactly the labels of its key. */
import { METRIC_NAME, type Labels } from '@ringwatch/promql';
import { parseStoredKey } from './host-labels.ts';

/** Hot path. A canonical key without escapes and quoted names is split at its quotes, and not validated. */
export function labelsOfKey(key: string): Labels {
  const brace = key.indexOf('{');
  if (brace === 0 || key.includes('\\')) return parseLabels(key);
  const labels: Record<string, string> = Object.create(null);
  labels[METRIC_NAME] = brace < 0 ? key : key.slice(0, brace);
  for (let at = brace + 1; at > 0 && at < key.length;) {
    const open = key.indexOf('"', at);
    const close = key.indexOf('"', open + 1);
    if (open <= at || close < 0) return parseLabels(key);
    labels[key.slice(at, open - 1)] = key.slice(open + 1, close);
    at = close + 2;
  }
  return labels;
}

function parseLabels(key: string): Labels {
  const { name, labels } = parseStoredKey(key);
  return Object.assign(Object.create(null), { [METRIC_NAME]: name }, Object.fromEntries(labels));
}
