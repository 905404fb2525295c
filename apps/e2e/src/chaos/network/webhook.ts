/** Receives the deployment's notifications. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import type { Journal } from './journal.ts';
import { PORTS } from './plan.ts';

export interface Alert {
  readonly status: 'firing' | 'resolved';
  readonly startsAt: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
}

export class Webhook {
  /** The alerts that have fired, and that no result has reported yet. */
  readonly fired: Alert[] = [];
  /** A notification repeats the unchanged alerts of its group. */
  readonly #seen = new Set<string>();
  readonly #journal: Journal;

  constructor(journal: Journal) {
    this.#journal = journal;
  }

  async listen(address: string): Promise<void> {
    const server = createServer((request, response) => {
      void this.#receive(request).then(
        () => response.end(),
        () => response.destroy(),
      );
    });
    server.listen(PORTS.webhook, address);
    await once(server, 'listening');
  }

  async #receive(request: IncomingMessage): Promise<void> {
    const { alerts } = (await json(request)) as { alerts: Alert[] };
    for (const alert of alerts) {
      const { status, startsAt, labels, annotations } = alert;
      const id = JSON.stringify([status, startsAt, labels]);
      if (this.#seen.has(id)) continue;
      this.#seen.add(id);
      this.#journal.log('notification', { status, startsAt, labels, summary: annotations['summary'] });
      if (status === 'firing') this.fired.push(alert);
    }
  }
}
