/** The entry point of the child, which Deno runs. It moves bytes between QUIC sessions and its parent. */
import { MessageDecoder } from '../pipe-protocol.ts';
import { runtime } from './deno-api.ts';
import { Relay } from './relay.ts';

const { Deno } = runtime;
// When a connection fails, Deno rejects internal promises that no caller can handle.
runtime.addEventListener('unhandledrejection', (event) => event.preventDefault());

const output = Deno.stdout.writable.getWriter();
const relay = new Relay((message) => output.write(message).catch(() => Deno.exit(0)));
const decoder = new MessageDecoder();
try {
  for await (const chunk of Deno.stdin.readable)
    for (const message of decoder.push(chunk)) relay.receive(message);
} catch (error) {
  console.error(String(error));
  Deno.exit(1);
}
// The operating system closes the pipe when the parent exits, even after SIGKILL.
Deno.exit(0);
