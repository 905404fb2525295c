/** A real SMTP server on loopback that keeps its messages. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';

export interface Mailbox {
  /** Its entry in a receivers file. */
  readonly receiver: object;
  /** The messages without soft line breaks. */
  readonly messages: readonly string[];
  subjects(): string[];
  close(): void;
}

export async function openMailbox(): Promise<Mailbox> {
  const messages: string[] = [];
  const server = new SMTPServer({
    disabledCommands: ['AUTH', 'STARTTLS'],
    disableReverseLookup: true,
    onData: (stream, _session, done) => {
      const keep = (message: string): void => {
        messages.push(message.replaceAll('=\r\n', ''));
        done();
      };
      // A broker may be killed in the middle of a message.
      void text(stream).then(keep, done);
    },
  });
  // A killed broker resets its connection.
  server.on('error', () => undefined);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.server.address() as AddressInfo;
  return {
    receiver: {
      name: 'mail',
      type: 'email',
      server: `127.0.0.1:${port}`,
      tls: 'none',
      from: 'ringwatch@example.com',
      to: 'ops@example.com',
    },
    messages,
    subjects: () => messages.map((message) => /^Subject: (.*)/m.exec(message)?.[1] ?? ''),
    close: () => server.close(),
  };
}
