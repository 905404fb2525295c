/** `nx run consul-client:simulate`: runs the client under injected Consul faults; see `simulateSeeds`. */
import { simulateSeeds } from '../simulate-seeds.ts';
import { simulateConsul } from './simulate-consul.ts';

await simulateSeeds({
  url: import.meta.url,
  simulate: (seed) => simulateConsul({ seed }),
  needed: ['disturbances', 'writes', 'states', 'acquired', 'refused'],
  neededRatio: 0.9,
});
