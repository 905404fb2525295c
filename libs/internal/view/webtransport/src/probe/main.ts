/** The Deno program behind `ProbeSession`. It opens one session, and relays it over its standard streams. */
import { runtime, type ByteStreams } from '../child/deno-api.ts';
import { encodeMessage, MESSAGE } from '../pipe-protocol.ts';

interface ClientTransport {
  readonly ready: Promise<void>;
  readonly closed: Promise<unknown>;
  readonly datagrams: ByteStreams;
  createBidirectionalStream(): Promise<ByteStreams>;
}
declare const WebTransport: new (url: string, options: object) => ClientTransport;

const { Deno } = runtime;
const [url = '', ...hashes] = Deno.args;
const output = Deno.stdout.writable.getWriter();

async function relay(type: number, readable: ReadableStream<Uint8Array>): Promise<void> {
  for await (const bytes of readable) await output.write(encodeMessage(type, 0, bytes));
}

async function relayStream(transport: ClientTransport): Promise<void> {
  const stream = await transport.createBidirectionalStream();
  void Deno.stdin.readable.pipeTo(stream.writable);
  await relay(MESSAGE.stream, stream.readable);
}

runtime.addEventListener('unhandledrejection', (event) => event.preventDefault());
const serverCertificateHashes = hashes.map((hash) => ({
  algorithm: 'sha-256',
  value: Uint8Array.from(atob(hash), (character) => character.charCodeAt(0)),
}));
const transport = new WebTransport(url, { serverCertificateHashes });
void relay(MESSAGE.datagram, transport.datagrams.readable);
// The end of the stream is ignored on purpose: tests observe whether the server closes the connection.
await Promise.allSettled([transport.ready.then(() => relayStream(transport)), transport.closed]);
Deno.exit(0);
