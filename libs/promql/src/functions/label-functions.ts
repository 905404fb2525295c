/** `label_replace` and `label_join`, as functions of a label set. */
import type { RE2JS } from 're2js';
import { EvaluationError } from '../errors.ts';
import { withLabels } from '../labels.ts';
import { compileRegex } from '../matcher.ts';
import { expandTemplate } from '../regex-template.ts';
import type { Labels } from '../series-source.ts';
import { quote } from '../text.ts';

/** Returns the same object if it changes nothing. */
export type Relabel = (labels: Labels) => Labels;

/** Nested calls can double a value's length each time. */
const VALUE_LENGTH_MAX = 65_536;

export function labelReplace([
  target = '',
  template = '',
  source = '',
  pattern = '',
]: readonly string[]): Relabel {
  let regex: RE2JS;
  try {
    regex = compileRegex(pattern);
  } catch {
    throw new EvaluationError(`invalid regular expression in label_replace(): ${pattern.slice(0, 200)}`);
  }
  checkName(target, 'destination', 'label_replace');
  const replace = (input: string): string | null => {
    const match = regex.matcher(input);
    return match.matches()
      ? expandTemplate(template, match, (length) => checkLength(length, 'label_replace'))
      : null;
  };
  // The series of one target are neighbours, and have equal values in most labels.
  let lastInput: string | undefined;
  let lastValue: string | null = null;
  return (labels) => {
    const input = labels[source] ?? '';
    if (input !== lastInput) lastValue = replace(input);
    lastInput = input;
    return lastValue === null ? labels : withLabels(labels, [[target, lastValue]]);
  };
}

export function labelJoin([target = '', separator = '', ...sources]: readonly string[]): Relabel {
  for (const source of sources) checkName(source, 'source', 'label_join');
  checkName(target, 'destination', 'label_join');
  return (labels) => {
    const values = sources.map((source) => labels[source] ?? '');
    checkLength(
      values.reduce((sum, { length }) => sum + length + separator.length, 0),
      'label_join',
    );
    return withLabels(labels, [[target, values.join(separator)]]);
  };
}

export function isValidLabelName(name: string): boolean {
  return name !== '' && name.isWellFormed();
}

function checkName(name: string, role: string, fn: string): void {
  if (!isValidLabelName(name))
    throw new EvaluationError(`invalid ${role} label name in ${fn}(): ${quote(name).slice(1, -1)}`);
}

function checkLength(length: number, fn: string): void {
  if (length > VALUE_LENGTH_MAX)
    throw new EvaluationError(`${fn}() makes a label value of more than ${VALUE_LENGTH_MAX} characters`);
}
