/** The labels of one series, as byte ranges of the request. One instance serves all series of a request. */

/** More labels do not fit a series key. */
const LABELS_MAX = 8_192;
/** Offsets within a span. */
export const NAME_FROM = 0;
export const NAME_TO = 1;
export const VALUE_FROM = 2;
export const VALUE_TO = 3;
export const SPAN = 4;

export class LabelSpans {
  readonly spans = new Int32Array(SPAN * LABELS_MAX);
  /** The number of elements of `spans` in use. */
  end = 0;
  /** The total length of names and values, and one byte per label. It includes labels that did not fit. */
  size = 0;
  isOverfull = false;

  clear(): void {
    this.end = 0;
    this.size = 0;
    this.isOverfull = false;
  }

  add(nameFrom: number, nameTo: number, valueFrom: number, valueTo: number): void {
    const { spans, end } = this;
    this.size += nameTo - nameFrom + valueTo - valueFrom + 1;
    if (end === spans.length) {
      this.isOverfull = true;
      return;
    }
    spans[end + NAME_FROM] = nameFrom;
    spans[end + NAME_TO] = nameTo;
    spans[end + VALUE_FROM] = valueFrom;
    spans[end + VALUE_TO] = valueTo;
    this.end = end + SPAN;
  }

  /** @returns the span of the first label with this ASCII name, or -1. */
  find(bytes: Buffer, name: string): number {
    const { spans } = this;
    for (let span = 0; span < this.end; span += SPAN)
      if (isText(bytes, spans[span + NAME_FROM] as number, spans[span + NAME_TO] as number, name))
        return span;
    return -1;
  }

  /** Returns the value of the label with this ASCII name. */
  get(bytes: Buffer, name: string): string | undefined {
    const span = this.find(bytes, name);
    const { spans } = this;
    return span < 0 ? undefined : bytes.toString('utf8', spans[span + VALUE_FROM], spans[span + VALUE_TO]);
  }
}

/** Compares a byte range with a Latin-1 string. */
function isText(bytes: Buffer, from: number, to: number, text: string): boolean {
  if (to - from !== text.length) return false;
  for (let i = 0; i < text.length; i++) if (bytes[from + i] !== text.charCodeAt(i)) return false;
  return true;
}
