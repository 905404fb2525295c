import { Controller, Get, Header, HttpCode, Post, Req } from '@nestjs/common';
import type { FastifyRequest } from 'fastify';
import type { z } from 'zod';
import type { capabilitiesResponse, ticketResponse } from './quic-schemas.ts';
import { QuicTransport } from './quic-transport.ts';

/** Lists the transports for live updates, and issues the tickets that open QUIC sessions. */
@Controller('api/v1/live')
export class TransportsController {
  constructor(private readonly quic: QuicTransport) {}

  @Get('capabilities')
  capabilities(): z.output<typeof capabilitiesResponse> {
    const reason = this.quic.unavailable;
    return {
      transports: [
        { name: 'websocket', available: true },
        { name: 'webtransport', available: reason === undefined, ...(reason !== undefined && { reason }) },
      ],
    };
  }

  @Post('tickets')
  @HttpCode(200)
  @Header('cache-control', 'no-store')
  issueTicket(@Req() request: FastifyRequest): z.output<typeof ticketResponse> {
    return this.quic.issueTicket(request.raw);
  }
}
