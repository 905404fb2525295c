import { newMessage } from '@ringwatch/raft';
import { writeCertificates, type CertificateAuthority } from '@ringwatch/tls/authority';
import { closeMembers, memberOf, newAuthority } from '@ringwatch/tls/fake';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { appendAt, polls } from './peer-samples.suite.ts';
import { sendAlone, TcpNetwork, type TcpNode } from './tcp-network.suite.ts';

let ca: CertificateAuthority;
const networks: TcpNetwork[] = [];

beforeAll(async () => {
  ca = await newAuthority();
});

afterEach(async () => {
  for (const network of networks.splice(0)) await network.close();
});

afterAll(closeMembers);

async function opened() {
  const members = new Map([
    [1, await memberOf(ca, 'broker', 'one')],
    [2, await memberOf(ca, 'broker', 'two')],
  ]);
  const network = new TcpNetwork({}, members);
  networks.push(network);
  const nodes = await network.open([1, 2]);
  const [one, two] = [nodes.get(1), nodes.get(2)] as [TcpNode, TcpNode];
  return { members, network, one, two };
}

test('renewed certificates are presented immediately, without reporting the peer as down', async () => {
  const { members, network, one, two } = await opened();
  sendAlone(one, appendAt(1));
  sendAlone(one, newMessage('MsgHeartbeat', 1, 2, 1));
  await two.recorder.until(() => two.recorder.messages.length === 2);
  const before = network.wire(1, 2).connections;
  for (let round = 1; round <= 2; round++) {
    for (const certificates of members.values()) {
      const renewed = new Promise((resolve) => certificates.onRenewed(resolve));
      const { role, name } = certificates.current.member;
      await writeCertificates(certificates.folder, await ca.issue({ role, name }));
      await renewed;
    }
    // Both lanes have a new connection.
    await expect.poll(() => network.wire(1, 2).connections).toBeGreaterThanOrEqual(before + 2 * round);
    await polls();
    const index = 100 + round;
    await expect
      .poll(() => {
        sendAlone(one, appendAt(index));
        return two.recorder.messages.some((message) => message.index === index);
      })
      .toBe(true);
  }
  expect([one.recorder.unreachable, two.recorder.unreachable]).toEqual([[], []]);
  expect([...one.warnings, ...two.warnings]).toEqual([]);
}, 30_000);

test('a connection is closed when the certificate that it was accepted with expires', async () => {
  const { network, one, two } = await opened();
  sendAlone(one, appendAt(1));
  await two.recorder.until(() => two.recorder.messages.length === 1);
  network.clock.jumpWall(20 * 365 * 86_400_000);
  await network.clock.advance(500);
  await expect.poll(() => one.warnings).toContain('lost the connection to a peer');
});
