/** Finds the hosts that a chart is about. */
import type { Labels } from '../chart/prometheus-api.ts';
import { hostOf } from './active-alerts.ts';

const MATCHER = /\b(instance|host_name|host)\s*(=~?)\s*"((?:[^"\\]|\\.)*)"/g;

/** Returns the hosts of the series, and those that the queries name, because a sum has no host label. */
export function chartedHosts(series: readonly Labels[], expressions: readonly string[]): string[] {
  const ofSeries = series.flatMap((labels) => hostOf(labels) ?? []);
  const hosts = ofSeries.length > 0 ? ofSeries : expressions.flatMap(namedHosts);
  return [...new Set(hosts)].sort();
}

function namedHosts(expr: string): string[] {
  return [...expr.matchAll(MATCHER)].flatMap(([, name = '', operator, literal = '']) => {
    const text = unescape(literal);
    const values = operator === '=' ? [text] : literalAlternatives(text);
    return values.flatMap((value) => hostOf({ [name]: value }) ?? []);
  });
}

/** Reads `(a|b\.c)`. An alternative with a wildcard names no single host. */
function literalAlternatives(pattern: string): string[] {
  const alternatives = pattern.replace(/^\((.*)\)$/, '$1').split('|');
  return alternatives.filter((each) => !/(?<!\\)[*+?()[{]/.test(each)).map(unescape);
}

function unescape(text: string): string {
  return text.replaceAll(/\\(.)/g, '$1');
}
