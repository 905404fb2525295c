/**
 * Starts every process with the arguments and variables of the Compose files and the systemd units. The
 * folder `kubernetes` does the same for the chart and the manifests.
 */
// @module-tag redis
// @module-tag consul
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startConsul, startRedis } from '../../../../tools/services/index.mjs';
import { ROOT } from '../system.ts';
import { composeContainers, unitCommand } from './deployment-files.ts';
import { get, LocalMachine, startEndpoint, TEST_MS } from './local-machine.suite.ts';

function openMachine(): LocalMachine {
  const machine = new LocalMachine();
  onTestFinished(() => machine.stopAll(), TEST_MS);
  return machine;
}

test(
  'the Compose services form a cluster of three brokers, pass their health checks, store reports and notify',
  async ({ skip }) => {
    const [redis, consul, slack] = await Promise.all([startRedis(), startConsul(), startEndpoint()]);
    onTestFinished(async () => {
      slack.close();
      for (const server of [redis, consul]) if (server.reason === undefined) await server.stop();
    });
    if (redis.reason !== undefined) return skip(redis.reason);
    if (consul.reason !== undefined) return skip(consul.reason);
    const machine = openMachine();
    const containers = composeContainers();
    const addressOf = (name: string): string =>
      machine.network + (containers.findIndex((one) => one.name === name) + 1);
    writeFileSync(join(machine.folder, 'slack.url'), slack.url);
    const receivers = 'receivers: [{ name: chat, type: slack, url_file: slack.url }]';
    writeFileSync(join(machine.folder, 'receivers.yml'), receivers);
    const localise = (text: string): string =>
      text
        .replace('redis://redis:6379', redis.url)
        .replace('http://consul:8500', consul.url)
        .replace('/etc/ringwatch/receivers', machine.folder)
        .replaceAll(/\bbroker(-\d)?\b/g, addressOf);
    const started = containers.map((container) =>
      machine.localise(container, addressOf(container.name), localise),
    );
    for (const container of started) machine.startContainer(container);
    const gatewayUrl = `http://${addressOf('visualization-gateway')}:7301`;
    await machine.expectOnline(gatewayUrl, 'compose');
    for (const container of started)
      await machine.eventually(() => machine.exec(container, container.healthCheck));
    const brokerUrl = `http://${addressOf('broker')}:7101`;
    const members = await machine.run(['ringwatch', 'members', '--broker', brokerUrl]);
    expect(members.match(/\bactive\b/g)).toHaveLength(3);
    await machine.eventually(async () => {
      slack.requests.length = 0;
      await machine.run(['ringwatch', 'alerts', 'test', '--strict'], { RINGWATCH_GATEWAY: gatewayUrl });
      expect(slack.requests).toHaveLength(4);
    });
  },
  TEST_MS,
);

test(
  "the commands of the systemd units, and of the unit in the agent's package, read their configuration files",
  async () => {
    const machine = openMachine();
    const { folder, network } = machine;
    const brokers = `brokers: [${network}1:7102]`;
    const inPackage = (name: string): string => join(ROOT, 'docker/systemd', `ringwatch-${name}.service`);
    const units = [
      [inPackage('broker'), 'broker', ''],
      [inPackage('config-sync'), 'config-sync', brokers],
      [inPackage('gateway'), 'gateway', brokers],
      [inPackage('agent'), 'agent', `${brokers}\nhost-id: full-package`],
      [
        join(ROOT, 'apps/agent/bundle/systemd/ringwatch-agent.service'),
        'agent',
        `${brokers}\nhost-id: own-package`,
      ],
    ] as const;
    for (const [i, [unit, name, settings]] of units.entries()) {
      const own = join(folder, String(i));
      mkdirSync(own);
      writeFileSync(join(own, `${name}.yaml`), `listen: ${network}${i + 1}\n${settings}\n`);
      const { command, env } = unitCommand(unit);
      machine.start(
        command.map((word) => word.replace('/etc/ringwatch', own)),
        env,
        own,
      );
    }
    expect(unitCommand(units[4][0]).command).toContain('ringwatch-agent');
    for (const hostId of ['full-package', 'own-package'])
      await machine.expectOnline(`http://${network}3:7301`, hostId);
    await machine.eventually(() => get(`http://${network}2:7201/readyz`));
  },
  TEST_MS,
);
