import { agentConfig, endProcess, startAgent, trustMachineCas, type Agent } from '@ringwatch/agent/internal';
import { brokerConfig, startBroker } from '@ringwatch/broker/internal';
import { configSyncConfig, startConfigSync } from '@ringwatch/config-sync/internal';
import { governHeaps, preferSpeed, SharedProcess, takeHostedApps } from '@ringwatch/service';
import { gatewayConfig, openGateway } from '@ringwatch/visualization-gateway/internal';

preferSpeed();
trustMachineCas();
let agent: Agent | undefined;
const shared = new SharedProcess(takeHostedApps(), {
  exit: (code) => endProcess(code, agent?.stuck === true),
});
// The apps have one event loop, so only the broker samples its delay.
const metrics = { sampleLoop: false };
shared.add({ name: 'config-sync', schema: configSyncConfig, metrics }, startConfigSync);
shared.add({ name: 'broker', schema: brokerConfig }, startBroker);
shared.add({ name: 'visualization-gateway', schema: gatewayConfig, metrics }, openGateway);
shared.add({ name: 'agent', schema: agentConfig, metrics }, async (service) => {
  agent = await startAgent(service);
  void agent.run(service.lifecycle.signal);
});
shared.install();
governHeaps();
await shared.start();
