/**
 * The baseline of the `live` benchmark: a `ws` server that sends one buffer to all its sockets at the
 * gateway's tick rate. A message from any client sets that buffer, and an empty message pauses the loop.
 */
import type { AddressInfo } from 'node:net';
import { WebSocketServer } from 'ws';

const TICK_MS = 100;

let frame: Buffer = Buffer.alloc(0);
const server = new WebSocketServer({ host: '127.0.0.1', port: 0, perMessageDeflate: false }, () => {
  const http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  console.log(JSON.stringify({ msg: 'listening', pid: process.pid, http }));
});
server.on('connection', (socket) => {
  socket.on('error', () => socket.terminate());
  socket.on('message', (data) => (frame = data as Buffer));
});
setInterval(() => {
  if (frame.length === 0) return;
  for (const socket of server.clients) socket.send(frame, { binary: false });
}, TICK_MS);
