/** The receivers that are only a URL: those of flags, and discovered Alertmanagers. */
import type { ApiReceiver } from '@ringwatch/alerting';
import type { HttpSettings } from '@ringwatch/scrape';
import type { FoundAlertmanagers } from '@ringwatch/scrape/prometheus';
import { toPost } from './post-json.ts';

type Alertmanager = FoundAlertmanagers['alertmanagers'][number];

const ALERTS_PATH = '/api/v2/alerts';

export function webhooksAt(urls: readonly string[], http: HttpSettings): ApiReceiver[] {
  return [...new Set(urls)].map((url, i) => receiverAt('webhook', i, { url, http }));
}

/** @param baseUrls the values of `--alertmanager-url`. */
export function alertmanagersAt(
  baseUrls: readonly string[],
  defaultHttp: HttpSettings,
  found: readonly Alertmanager[],
): ApiReceiver[] {
  const flagged = [...new Set(baseUrls)].map((text): Partial<Alertmanager> & Pick<Alertmanager, 'url'> => {
    const url = new URL(text);
    url.pathname = `${url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '')}${ALERTS_PATH}`;
    return { url: url.href };
  });
  return [...flagged, ...found].map(({ url, http = defaultHttp, timeoutMs, relabel }, i) => {
    const { origin, pathname } = new URL(url);
    const hasPrefix = pathname !== ALERTS_PATH;
    return {
      ...receiverAt('alertmanager', i, { url, http }),
      ...(timeoutMs !== undefined && { timeoutMs }),
      listedUrl: `${origin}${hasPrefix ? '/xxxxx' : ''}${ALERTS_PATH}`,
      pageUrl: hasPrefix ? undefined : origin,
      relabel: relabel && neverThrowing(relabel),
    };
  });
}

/** A receiver's name omits the credentials, path and query of its URL, which may all be secret. */
function receiverAt(
  kind: ApiReceiver['kind'],
  position: number,
  { url, http }: Pick<Alertmanager, 'url' | 'http'>,
): ApiReceiver {
  const { host } = new URL(url);
  const post = toPost({ readUrl: async () => url, http });
  return { kind, post, destination: host, name: `${kind} ${position + 1} (${host})` };
}

/** An alert whose relabelling exceeds a limit is sent with its own labels, so that it is not lost. */
function neverThrowing(relabel: NonNullable<Alertmanager['relabel']>): ApiReceiver['relabel'] {
  return (labels) => {
    try {
      const changed = relabel(labels);
      return changed && Object.keys(changed).length > 0 ? changed : undefined;
    } catch {
      return labels;
    }
  };
}
