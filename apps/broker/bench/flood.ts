/**
 * Sends requests at a fixed rate, regardless of their outcome.
 *
 * usage: node flood.ts ADDRESS TOKEN_FILE CA_FILE REQUESTS_PER_SECOND
 */
import { setInterval } from 'node:timers';
import { systemClock } from '@ringwatch/kernel/system';
import { tokenCredentials } from '@ringwatch/tls/grpc';
import { connectPush } from './connections.ts';
import { pushRequests } from './samples.ts';

const EVERY_MS = 10;
/** Each host has at most one report in flight. */
const HOSTS = 2_000;
const [address = '', tokenFile = '', authority = '', perSecond = ''] = process.argv.slice(2);
const connection = connectPush(address, tokenCredentials({ tokenFile, authority, clock: systemClock }));
const free = pushRequests(HOSTS, 'flood');

setInterval(() => {
  for (let i = 0; i < (Number(perSecond) * EVERY_MS) / 1_000; i++) {
    const request = free.shift();
    if (request === undefined) return;
    request.advance(Date.now());
    void connection.send(request).then(() => free.push(request));
  }
}, EVERY_MS);
