/** The general path for a series: it decodes each label, accepts every valid name, and explains a refusal. */
import { isUtf8 } from 'node:buffer';
import { Fault } from '@ringwatch/kernel';
import { formatSeriesKey, hasControls, preview } from '@ringwatch/metrics';
import { keyTooLongFault, SAMPLE_KEY_BYTES_MAX } from '@ringwatch/samples';
import { SPAN, type LabelSpans } from './label-spans.ts';

/** Creates the fault of an invalid series. Faults are expensive, and only the first is reported. */
export type Refusal = () => Fault;

const NAME_LABEL = '__name__';
const SHOWN_CHARS_MAX = 300;

export function generalKeyOf(bytes: Buffer, labels: LabelSpans): string | Refusal {
  if (labels.isOverfull || labels.size > SAMPLE_KEY_BYTES_MAX)
    return () => keyTooLongFault(describeLabels(bytes, labels));
  const refusal =
    (problem: string, reason = 'series_key_malformed'): Refusal =>
    () => {
      const series = preview(describeLabels(bytes, labels), SHOWN_CHARS_MAX);
      return new Fault('invalid_argument', `series ${series}: ${problem}`, { reason });
    };
  const values = new Map<string, string>();
  for (let span = 0; span < labels.end; span += SPAN) {
    const [nameBytes, valueBytes] = bytesOfLabel(bytes, labels, span);
    if (!isUtf8(nameBytes) || !isUtf8(valueBytes)) return refusal('a label is not valid UTF-8');
    const name = nameBytes.toString();
    if (!isValidName(name)) return refusal(`the label name ${preview(name)} ${NAME_RULE}`);
    if (values.has(name))
      return refusal(`the label ${preview(name)} occurs twice`, 'series_key_duplicate_label');
    values.set(name, valueBytes.toString());
  }
  const name = values.get(NAME_LABEL);
  if (name === undefined) return refusal(`it has no label ${NAME_LABEL}`);
  if (!isValidName(name)) return refusal(`the metric name ${NAME_RULE}`);
  values.delete(NAME_LABEL);
  return formatSeriesKey(name, Object.fromEntries(values));
}

const NAME_RULE = 'is empty, is __proto__ or has a control character';

function isValidName(name: string): boolean {
  return name !== '' && name !== '__proto__' && !hasControls(name);
}

/** Shows the beginning of a series as it was sent, for an error message. */
export function describeLabels(bytes: Buffer, labels: LabelSpans): string {
  const items: string[] = [];
  for (let span = 0; span < labels.end && items.length < SHOWN_CHARS_MAX / 4; span += SPAN) {
    const parts = bytesOfLabel(bytes, labels, span).map((part) => part.toString('utf8', 0, SHOWN_CHARS_MAX));
    items.push(parts.join('='));
  }
  return `{${items.join(', ')}}`;
}

function bytesOfLabel(bytes: Buffer, { spans }: LabelSpans, span: number): [name: Buffer, value: Buffer] {
  return [bytes.subarray(spans[span], spans[span + 1]), bytes.subarray(spans[span + 2], spans[span + 3])];
}
