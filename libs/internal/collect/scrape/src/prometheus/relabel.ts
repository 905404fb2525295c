/** Prometheus' relabelling. Tested against a real Prometheus by relabel.contract.spec.ts. */
import { createHash } from 'node:crypto';
import { Fault } from '@ringwatch/kernel';
import { compileMatcher } from '@ringwatch/promql';
import { compileRegex, expandTemplate } from '@ringwatch/promql/internal';
import type { Relabel } from '../target.ts';

export const RELABEL_ACTIONS = [
  'replace',
  'keep',
  'drop',
  'keepequal',
  'dropequal',
  'hashmod',
  'labelmap',
  'labeldrop',
  'labelkeep',
  'lowercase',
  'uppercase',
] as const;

export interface RelabelRule {
  readonly action: (typeof RELABEL_ACTIONS)[number];
  readonly sourceLabels: readonly string[];
  readonly separator: string;
  readonly regex: string;
  readonly modulus: number;
  readonly targetLabel: string;
  readonly replacement: string;
}

/** Each rule can multiply the length of a value. A Kubernetes annotation has up to 256 KiB. */
const VALUE_LENGTH_MAX = 1024 * 1024;
/** Each `labelmap` can double the number of labels. */
const LABELS_MAX = 10_000;

type LabelMap = Map<string, string>;
/** @returns false to drop the label set. */
type Step = (labels: LabelMap) => boolean | void;

/** @throws {Fault} `invalid_argument` for an invalid regular expression. */
export function compileRelabel(rules: readonly RelabelRule[]): Relabel {
  const steps = rules.map(compileRule);
  return (input) => {
    const labels = new Map(Object.entries(input).filter(([, value]) => value !== ''));
    const isKept = steps.every((step) => step(labels) !== false);
    return isKept ? Object.fromEntries(labels) : undefined;
  };
}

function compileRule(rule: RelabelRule): Step {
  const { action, sourceLabels, separator, targetLabel, replacement } = rule;
  const matches = compileMatcher({ name: '', type: '=~', value: rule.regex });
  const sourceOf = (labels: LabelMap): string =>
    sourceLabels.map((name) => labels.get(name) ?? '').join(separator);
  switch (action) {
    case 'keep':
    case 'drop':
      return (labels) => matches(sourceOf(labels)) === (action === 'keep');
    case 'keepequal':
      return (labels) => sourceOf(labels) === (labels.get(targetLabel) ?? '');
    case 'dropequal':
      return (labels) => sourceOf(labels) !== (labels.get(targetLabel) ?? '');
    case 'lowercase':
    case 'uppercase':
      return (labels) => setLabel(labels, targetLabel, changeCase(sourceOf(labels), action));
    case 'hashmod':
      return (labels) => {
        const hash = createHash('md5').update(sourceOf(labels)).digest().readBigUInt64BE(8);
        setLabel(labels, targetLabel, String(hash % BigInt(rule.modulus)));
      };
    case 'replace': {
      const regex = compileRegex(rule.regex);
      return (labels) => {
        const match = regex.matcher(sourceOf(labels));
        if (!match.matches()) return;
        const name = expandTemplate(targetLabel, match, checkLength);
        setLabel(labels, name, expandTemplate(replacement, match, checkLength));
      };
    }
    case 'labelmap': {
      const regex = compileRegex(rule.regex);
      return (labels) => {
        for (const [name, value] of Array.from(labels)) {
          const match = regex.matcher(name);
          if (match.matches()) setLabel(labels, expandTemplate(replacement, match, checkLength), value);
        }
      };
    }
    case 'labeldrop':
    case 'labelkeep':
      return (labels) => {
        for (const name of labels.keys()) if (matches(name) === (action === 'labeldrop')) labels.delete(name);
      };
  }
}

function setLabel(labels: LabelMap, name: string, value: string): void {
  checkLength(value.length);
  if (value === '') labels.delete(name);
  else if (name !== '') labels.set(name, value);
  if (labels.size > LABELS_MAX) throw overLimit(`more than ${LABELS_MAX} labels`);
}

/** Go maps each character to one character, whereas JavaScript turns "ß" into "SS". */
function changeCase(text: string, action: 'lowercase' | 'uppercase'): string {
  return text.replaceAll(/./gsu, (char) => {
    if (action === 'lowercase') return char.toLowerCase().slice(0, char.length);
    const upper = char.toUpperCase();
    return upper.length === char.length ? upper : char;
  });
}

function checkLength(length: number): void {
  if (length > VALUE_LENGTH_MAX) throw overLimit(`a value of more than ${VALUE_LENGTH_MAX} characters`);
}

function overLimit(result: string): Fault {
  return new Fault('out_of_range', `relabelling produces ${result}; correct the rules`);
}
