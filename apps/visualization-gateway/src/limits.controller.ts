import type { IncomingHttpHeaders } from 'node:http';
import { Controller, Headers } from '@nestjs/common';
import { brokerFault, FleetViews, QueryAdmission } from '@ringwatch/query-frontend';
import { limitsResponse } from '@ringwatch/query-frontend/response-schemas';
import { Clients, sortByUtilization } from '@ringwatch/service';
import type { z } from 'zod';
import { Admission } from './live-adapter.ts';
import { Route } from './route.ts';

/** Clients' usage of their limits. A client sees its own usage, and an operator sees that of all clients. */
@Controller('api/v1/limits')
export class LimitsController {
  constructor(
    private readonly views: FleetViews,
    private readonly queries: QueryAdmission,
    private readonly admission: Admission,
    private readonly clients: Clients,
  ) {}

  @Route({
    get: '',
    right: 'read',
    id: 'getLimits',
    summary: "Returns the caller's usage of its limits; an operator gets the usage of all clients",
    response: limitsResponse,
  })
  async read(@Headers() headers: IncomingHttpHeaders): Promise<z.output<typeof limitsResponse>> {
    const { uses, missing } = await this.views.all.queries.clientUses();
    const all = [...uses, ...this.queries.inFlight.uses(), ...this.admission.viewing.uses()];
    const identity = this.clients.identify(headers);
    const seesAll = identity === undefined || identity.rights.has('operate');
    const shown = seesAll ? all : all.filter(({ client }) => client === identity.id);
    return { uses: sortByUtilization(shown), missing: missing.map((fault) => brokerFault(fault).detail) };
  }
}
