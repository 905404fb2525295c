import { Controller, Header, Req } from '@nestjs/common';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import { Route } from '../route.ts';
import { capabilitiesResponse, ticketResponse } from './quic-schemas.ts';
import { QuicTransport } from './quic-transport.ts';

/** Lists the transports for live updates, and issues the tickets that open QUIC sessions. */
@Controller('api/v1/live')
export class TransportsController {
  constructor(private readonly quic: QuicTransport) {}

  @Route({
    get: 'capabilities',
    right: 'read',
    id: 'getLiveCapabilities',
    summary: 'Lists the transports for live updates, with the reason if one is unavailable',
    response: capabilitiesResponse,
  })
  capabilities(): z.output<typeof capabilitiesResponse> {
    const reason = this.quic.unavailable;
    return {
      transports: [
        { name: 'websocket', available: true },
        { name: 'webtransport', available: reason === undefined, ...(reason !== undefined && { reason }) },
      ],
    };
  }

  @Route({
    post: 'tickets',
    right: 'read',
    id: 'createLiveTicket',
    summary: 'Issues a one-use ticket that opens a WebTransport session',
    response: ticketResponse,
  })
  @Header('cache-control', 'no-store')
  issueTicket(@Req() request: FastifyRequest): Promise<z.output<typeof ticketResponse>> {
    return this.quic.issueTicket(request.raw);
  }
}
