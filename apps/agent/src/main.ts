import { governHeaps, preferMemory, readConfigFile, runService, startProcess } from '@ringwatch/service';
import { trustMachineCas } from '@ringwatch/tls';
import type { Agent } from './agent.ts';
import { agentConfig } from './config.ts';
import { endProcess } from './end-process.ts';
import { startAgent } from './start-agent.ts';

let agent: Agent | undefined;
const exit = (code: number): void => endProcess(code, agent?.stuck === true);
trustMachineCas();
const file = await readConfigFile(agentConfig);
// The agent runs on every host, so it minimizes memory and does not wake between reports.
const service = startProcess({
  name: 'agent',
  schema: agentConfig,
  file,
  exit,
  metrics: { sampleLoop: false },
});
const { config, lifecycle } = service;
if (config.demo === 0) preferMemory();
else lifecycle.on('close', 'heap governor', governHeaps());

await runService(service, async () => {
  agent = await startAgent(service);
  await agent.run(lifecycle.signal);
});
