import { connect } from 'node:net';
import { newMessage } from '@ringwatch/raft';
import { clientOptions, type Certificates } from '@ringwatch/tls';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { closeMembers, memberOf, newAuthority } from '@ringwatch/tls/fake';
import { appendAt, polls } from './peer-samples.suite.ts';
import { sendAlone, TcpNetwork } from './tcp-network.suite.ts';

let one: Certificates;
let two: Certificates;
let gateway: Certificates;
let foreign: Certificates;
const networks: TcpNetwork[] = [];

beforeAll(async () => {
  const ca = await newAuthority();
  [one, two, gateway] = await Promise.all([
    memberOf(ca, 'broker', 'one'),
    memberOf(ca, 'broker', 'two'),
    memberOf(ca, 'gateway', 'two'),
  ]);
  foreign = await memberOf(await newAuthority(), 'broker', 'two');
});

afterEach(async () => {
  for (const network of networks.splice(0)) await network.close();
});

afterAll(closeMembers);

/** Connects two nodes. Node 2 presents the certificate `given`, and node 1 expects the name `known`. */
async function connectNodes(given: Certificates, known = 'two') {
  const members = new Map([
    [1, one],
    [2, given],
  ]);
  const network = new TcpNetwork({}, members);
  networks.push(network);
  const nodes = await network.open([1, 2]);
  const [first, second] = [nodes.get(1), nodes.get(2)];
  if (first === undefined || second === undefined) throw new Error('both nodes must be open');
  first.transport.setPeers(new Map([[2, `${known}@${network.wire(1, 2).address}`]]));
  sendAlone(second, newMessage('MsgVote', 2, 1, 9), 1);
  sendAlone(first, appendAt(1));
  return { first, second };
}

test('peers with the expected certificates exchange messages', async () => {
  const { second } = await connectNodes(two);
  await second.recorder.until(() => second.recorder.messages.length > 0);
  expect(one.refusals).toBe(0);
});

test('a broker of the cluster cannot impersonate another node', async () => {
  const { first, second } = await connectNodes(two, 'three');
  await expect
    .poll(() => second.warnings, { timeout: 5_000 })
    .toContain('a peer rejected the connection from this node');
  await polls();
  expect([first.recorder.messages, second.recorder.messages]).toEqual([[], []]);
  expect(first.warnings).toContain('rejected a peer connection');
});

test.each([
  ['of another cluster', () => foreign],
  ['of a gateway', () => gateway],
])('a certificate %s is rejected and counted', async (_what, certificates) => {
  const before = one.refusals;
  const { first, second } = await connectNodes(certificates());
  await expect.poll(() => one.refusals, { timeout: 5_000 }).toBeGreaterThan(before);
  await polls();
  expect([first.recorder.messages, second.recorder.messages]).toEqual([[], []]);
});

test('a connection without TLS is rejected', async () => {
  const { first } = await connectNodes(two);
  const before = one.refusals;
  const [host, port] = first.transport.address.split(':');
  const socket = connect({ host, port: Number(port) }, () => socket.write(Buffer.alloc(100)));
  socket.on('error', () => undefined);
  await expect.poll(() => one.refusals).toBeGreaterThan(before);
  expect(clientOptions(one, { roles: ['broker'] }).minVersion).toBe('TLSv1.3');
});
