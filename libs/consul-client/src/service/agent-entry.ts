/** The requests that keep a service or a node check registered with an agent. */
import { Fault } from '@ringwatch/kernel';
import { byPath, type Send } from '../link/npm-consul.ts';
import {
  checkOf,
  checksWithIds,
  registrationOf,
  serviceIdOf,
  type CheckDefinition,
  type NodeCheckDefinition,
  type ServiceDefinition,
} from './definition.ts';

export interface AgentEntry {
  readonly kind: 'service' | 'check';
  readonly id: string;
  readonly checks: readonly (readonly [id: string, check: CheckDefinition])[];
  /** @param replacesChecks removes the service's checks that the definition lacks. */
  readonly register: (replacesChecks: boolean) => Send;
  /** Fails with `not_found` if the agent has lost the entry. */
  readonly verify: Send;
  readonly deregister: Send;
}

/** @throws {Fault} `invalid_argument` for an invalid definition. */
export function agentEntryOf(definition: ServiceDefinition | NodeCheckDefinition): AgentEntry {
  return 'kind' in definition ? nodeCheckEntry(definition) : serviceEntry(definition);
}

function serviceEntry(definition: ServiceDefinition): AgentEntry {
  const [id, body] = [serviceIdOf(definition), registrationOf(definition)];
  return {
    kind: 'service',
    id,
    checks: checksWithIds(definition),
    register: (replacesChecks) => {
      const query = { 'replace-existing-checks': String(replacesChecks) };
      return byPath({ method: 'PUT', path: '/agent/service/register', query, body });
    },
    verify: byPath({ path: `/agent/service/${encodeURIComponent(id)}` }),
    deregister: ({ agent }, common) => agent.service.deregister({ id, ...common }),
  };
}

function nodeCheckEntry(definition: NodeCheckDefinition): AgentEntry {
  const { name, id = name } = definition;
  const body = { ID: id, Name: name, ...checkOf(definition) };
  return {
    kind: 'check',
    id,
    checks: [[id, definition]],
    register: () => byPath({ method: 'PUT', path: '/agent/check/register', body }),
    verify: async ({ agent }, common) => {
      const response = await agent.check.list(common);
      if (Object.hasOwn(response[1] ?? {}, id)) return response;
      throw new Fault('not_found', `the agent has no check ${id}`, { reason: 'consul_check_unknown' });
    },
    deregister: ({ agent }, common) => agent.check.deregister({ id, ...common }),
  };
}
