// Runs a Redis and a Consul until Ctrl-C and prints their addresses.
//
// usage: node tools/services/main.mjs
import { startServices } from './index.mjs';

const USAGE = `usage: npm run services

Starts a Redis and a Consul on free ports, prints their addresses as variables, and stops them on Ctrl-C.
Those that RINGWATCH_TEST_REDIS_URL and RINGWATCH_TEST_CONSUL_URL name are used instead.`;
const given = process.argv.slice(2);
if (given.length > 0) {
  const isHelp = given.every((arg) => arg === '--help' || arg === '-h');
  (isHelp ? console.log : console.error)(USAGE);
  process.exit(isHelp ? 0 : 64);
}

const services = await startServices();
for (const reason of services.reasons) console.error(`ringwatch: ${reason}`);
if (services.redisUrl !== undefined) console.log(`RINGWATCH_TEST_REDIS_URL=${services.redisUrl}`);
if (services.consulUrl !== undefined) console.log(`RINGWATCH_TEST_CONSUL_URL=${services.consulUrl}`);

const keepAlive = setInterval(() => undefined, 60_000);
let stopping = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  process.on(signal, () => {
    if (stopping) return;
    stopping = true;
    clearInterval(keepAlive);
    void services.stop();
  });
}
if (services.redisUrl === undefined && services.consulUrl === undefined) process.exit(69);
