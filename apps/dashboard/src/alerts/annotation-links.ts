/** Finds the links in annotations. Only http and https URLs are links, so a link cannot run a script. */
import type { Labels } from '../chart/prometheus-api.ts';

export interface TextPart {
  readonly text: string;
  readonly isLink: boolean;
}

export const RUNBOOK_NAMES = ['runbook_url', 'runbook'];
/** Punctuation at the end belongs to the sentence. */
const URL_IN_TEXT = /\b(https?:\/\/[^\s<>"|]*[^\s<>"|'.,;:!?)\]])/i;
const LABEL_REFERENCE = /\{\{\s*(?:\$labels|\.Labels)\.(\w+)\s*\}\}/g;

export function isWebUrl(text: string): boolean {
  return /^https?:\/\/\S+$/i.test(text) && URL.canParse(text);
}

export function splitLinks(annotation: string): TextPart[] {
  if (isWebUrl(annotation)) return [{ text: annotation, isLink: true }];
  return annotation.split(URL_IN_TEXT).map((text, at) => ({ text, isLink: at % 2 === 1 && isWebUrl(text) }));
}

/** Returns the annotations of a past alert. The history has no values, so other templates are left out. */
export function fillAnnotations(templates: Labels, labels: Labels): Labels {
  const fill = (template: string): string =>
    template.replaceAll(LABEL_REFERENCE, (_, name: string) =>
      Object.hasOwn(labels, name) ? (labels[name] ?? '') : '',
    );
  const simple = Object.entries(templates).filter(
    ([, text]) => !text.replaceAll(LABEL_REFERENCE, '').includes('{{'),
  );
  return Object.fromEntries(simple.map(([name, template]) => [name, fill(template)]));
}
