/** Finds the links in annotations. Only http and https URLs are links, so a link cannot run a script. */
import type { ChartTopic } from '../host/chart-topics.ts';

export interface TextPart {
  readonly text: string;
  readonly isLink: boolean;
}

export const CHART_URL = 'chart_url';
export const RUNBOOK_NAMES = ['runbook_url', 'runbook'];
/** Punctuation at the end belongs to the sentence. */
const URL_IN_TEXT = /\b(https?:\/\/[^\s<>"|]*[^\s<>"|'.,;:!?)\]])/i;

/** The link of built-in rules and {@link hostChartTemplate}. Without an external URL, it is a path. */
const HOST_CHART_URL = /(\/hosts\/[^/?]*)(\?range=1h(?:&\S*)?)$/;
const CHECK_URL = /\/targets\?find=\S*$/;

/** Returns the template of the annotation `chart_url`. Without a topic, it links to the top of the page. */
export function hostChartTemplate(topic: ChartTopic | undefined, hostId = '$labels.instance'): string {
  const chart = topic === undefined ? '' : `&chart=${topic}`;
  return `{{ $externalURL }}/hosts/?range=1h${chart}&id={{ ${hostId} | urlquery }}`;
}

/** Returns undefined for any other URL than that of a chart on a host's page. */
export function splitHostChartUrl(
  url: string,
): { readonly path: string; readonly search: string } | undefined {
  const [, path, search] = HOST_CHART_URL.exec(url) ?? [];
  return path === undefined || search === undefined ? undefined : { path, search };
}

/** Returns true for the `chart_url` of a host or a check, which an alert shows as a button. */
export function hasButton(url: string): boolean {
  return HOST_CHART_URL.test(url) || CHECK_URL.test(url);
}

export function isWebUrl(text: string): boolean {
  return /^https?:\/\/\S+$/i.test(text) && URL.canParse(text);
}

export function splitLinks(annotation: string): TextPart[] {
  if (isWebUrl(annotation)) return [{ text: annotation, isLink: true }];
  return annotation.split(URL_IN_TEXT).map((text, at) => ({ text, isLink: at % 2 === 1 && isWebUrl(text) }));
}
