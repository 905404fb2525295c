// Tells contract specs where their servers are. `npm test` starts one Redis and one Consul for all suites and
// names them in the environment; a developer may set the variables instead.
//
// 1. In CI a missing server is a failure. Elsewhere the suite is skipped and its title says why.
// 2. Suites share the servers, so each suite uses its own database or key prefix.

const VARIABLES = { redis: 'RINGWATCH_TEST_REDIS_URL', consul: 'RINGWATCH_TEST_CONSUL_URL' };

export function testServer(kind) {
  const variable = VARIABLES[kind];
  const url = process.env[variable];
  if (url !== undefined && url !== '') return { available: true, url };
  const reason = `no ${kind}: set ${variable}, or run npm test, which starts one`;
  if (process.env.CI === 'true') throw new Error(reason);
  return { available: false, reason };
}
