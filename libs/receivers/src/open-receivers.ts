import type { Receiver } from '@ringwatch/alerting';

export interface ReceiverFlags {
  readonly alertmanagerUrl: readonly string[];
  readonly webhookUrl: readonly string[];
  /** The path of the receivers file. */
  readonly receivers?: string | undefined;
}

/** @throws {Fault} `invalid_argument`, with the line of each error in the receivers file. */
export async function openReceivers({
  alertmanagerUrl,
  webhookUrl,
  receivers: path,
}: ReceiverFlags): Promise<Receiver[]> {
  const flagged = [...receiversAt('alertmanager', alertmanagerUrl), ...receiversAt('webhook', webhookUrl)];
  if (path === undefined) return flagged;
  // A process without the file loads neither the YAML nor the mail library.
  const { readReceiversFile } = await import('./receivers-file.ts');
  return [...flagged, ...(await readReceiversFile(path))];
}

/** A receiver's name omits the credentials, path and query of its URL, which may all be secret. */
function receiversAt(kind: 'alertmanager' | 'webhook', urls: readonly string[]): Receiver[] {
  return [...new Set(urls)].map((text, i) => {
    const url = new URL(text);
    if (kind === 'alertmanager')
      url.pathname = `${url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '')}/api/v2/alerts`;
    return { kind, url: url.href, destination: url.host, name: `${kind} ${i + 1} (${url.host})` };
  });
}
