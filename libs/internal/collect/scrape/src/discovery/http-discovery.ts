/** `http_sd_configs`: a URL that returns target groups. */
import type { HttpSettings } from '../http-client.ts';
import { redactUrl } from '../target.ts';
import { getJson, pollTargets, type DiscoveryContext } from './polling.ts';
import { readTargetGroups } from './target-file.ts';

export interface HttpDiscovery {
  readonly kind: 'http';
  readonly url: string;
  readonly http: HttpSettings;
  readonly refreshMs: number;
}

export function discoverHttp(
  { url, http, refreshMs }: HttpDiscovery,
  context: DiscoveryContext,
): Promise<void> {
  const headers = { ...http.headers, 'x-prometheus-refresh-interval-seconds': [String(refreshMs / 1_000)] };
  return pollTargets(context, redactUrl(url), refreshMs, async () => {
    const groups = await getJson(url, { ...http, headers }, context);
    return readTargetGroups(groups, 'the response', (address, labels) => ({
      ...labels,
      __address__: address,
      __meta_url: url,
    })).targets;
  });
}
