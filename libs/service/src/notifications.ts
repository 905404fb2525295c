/** The flags, HTTP transport and metrics of alert notifications, for the broker and the gateway. */
import { z } from 'zod';
import type { ServiceProcess } from './start-process.ts';

const RECEIVERS_MAX = 16;
const EXTERNAL_LABELS_MAX = 32;

const httpUrl = z.url({ protocol: /^https?$/, error: 'expected an http:// or https:// URL' });
const receiverUrls = (description: string): z.ZodDefault<z.ZodArray<z.ZodURL>> =>
  z.array(httpUrl).max(RECEIVERS_MAX).default([]).meta({ description, secret: true });

export const notificationConfig = z.object({
  alertmanagerUrl: receiverUrls('Base URL of an Alertmanager that receives alerts; list every instance'),
  webhookUrl: receiverUrls("URL that receives alerts in the format of Alertmanager's webhook"),
  externalUrl: httpUrl.optional().describe('URL of the dashboard, for the links in notifications'),
  externalLabel: z
    .array(z.string().regex(/^[^=]{1,128}=.{1,1024}$/, 'expected NAME=VALUE'))
    .max(EXTERNAL_LABELS_MAX)
    .default([])
    .describe('NAME=VALUE that notifications add to alerts, and that templates read as $externalLabels'),
});

export type NotificationConfig = z.output<typeof notificationConfig>;

interface Receiver {
  readonly kind: 'alertmanager' | 'webhook';
  readonly url: string;
  readonly name: string;
}

/** The URL and the labels that identify this system to receivers and templates. */
export function externalOf({ externalUrl, externalLabel }: NotificationConfig): {
  readonly externalUrl: string | undefined;
  readonly externalLabels: Readonly<Record<string, string>>;
} {
  const pairs = externalLabel.map((text) => text.split(/=(.*)/, 2) as [string, string]);
  return { externalUrl: externalUrl?.replace(/\/+$/, ''), externalLabels: Object.fromEntries(pairs) };
}

/** A receiver's name omits the credentials, path and query of its URL, which may all be secret. */
export function receiversOf({ alertmanagerUrl, webhookUrl }: NotificationConfig): Receiver[] {
  const list = (kind: Receiver['kind'], urls: readonly string[]): Receiver[] =>
    [...new Set(urls)].map((text, i) => {
      const url = new URL(text);
      if (kind === 'alertmanager')
        url.pathname = `${url.pathname.replace(/(\/api\/v2\/alerts)?\/*$/, '')}/api/v2/alerts`;
      return { kind, url: url.href, name: `${kind} ${i + 1} (${url.host})` };
    });
  return [...list('alertmanager', alertmanagerUrl), ...list('webhook', webhookUrl)];
}

/** Credentials in the URL become basic authentication. A redirect is a failure, and is not followed. */
export async function postJson(address: string, body: string, signal: AbortSignal): Promise<number> {
  const url = new URL(address);
  const headers = new Headers({ 'content-type': 'application/json', 'user-agent': 'ringwatch' });
  if (url.username !== '' || url.password !== '') {
    const credentials = unescapeBuffer(`${url.username}:${url.password}`);
    headers.set('authorization', `Basic ${credentials.toString('base64')}`);
    [url.username, url.password] = ['', ''];
  }
  const response = await fetch(url, { method: 'POST', headers, body, signal, redirect: 'manual' }).catch(
    (error: Error) => {
      const { code, message } = (error.cause ?? error) as NodeJS.ErrnoException;
      throw new Error(`the request failed: ${code ?? message}`, { cause: error });
    },
  );
  await response.body?.cancel().catch(() => undefined);
  return response.status;
}

function unescapeBuffer(text: string): Buffer {
  const byteOf = (_: string, hex: string): string => String.fromCharCode(Number.parseInt(hex, 16));
  return Buffer.from(text.replaceAll(/%([\da-f]{2})/gi, byteOf), 'latin1');
}

type Count = 'sent' | 'errors' | 'dropped' | 'queued';
type Stats = Readonly<Record<Count, number>> & { readonly problem: string | undefined };

/** Exports a notifier's totals, reports failing receivers on `/readyz`, and stops it with the process. */
export function publishNotifier(
  { metrics, readiness, lifecycle }: ServiceProcess,
  receivers: readonly Receiver[],
  notifier: { readonly stats: readonly Stats[]; clear(): void },
): void {
  const total = (count: Count) => (): number => notifier.stats.reduce((sum, stats) => sum + stats[count], 0);
  const prefix = 'ringwatch_notifications';
  metrics.counter(`${prefix}_sent_total`, 'Alerts that a receiver accepted', [], total('sent'));
  metrics.counter(`${prefix}_errors_total`, 'Failed requests to receivers', [], total('errors'));
  metrics.counter(`${prefix}_dropped_total`, 'Alerts dropped from a queue', [], total('dropped'));
  metrics.gauge(`${prefix}_queued`, 'Alerts that wait for delivery', [], total('queued'));
  metrics.gauges(
    'ringwatch_notification_receiver_failing',
    '1 while deliveries to a receiver fail',
    ['receiver'],
    () =>
      receivers.map(({ name }, i) => [{ receiver: name }, Number(notifier.stats[i]?.problem !== undefined)]),
  );
  lifecycle.on('close', 'notifications', () => notifier.clear());
  if (receivers.length === 0) return;
  readiness.watch('notifications', () => {
    const problems = notifier.stats.flatMap(({ problem }, i) =>
      problem === undefined ? [] : [`${receivers[i]?.name}: ${problem}`],
    );
    return problems.length === 0 ? { state: 'ok' } : { state: 'degraded', detail: problems.join('; ') };
  });
}
