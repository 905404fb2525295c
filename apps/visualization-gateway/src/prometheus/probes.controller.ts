import { Controller, Res } from '@nestjs/common';
import { PROMETHEUS_ROOT } from '@ringwatch/query-frontend';
import { Readiness } from '@ringwatch/service';
import { Route } from '@ringwatch/service/nest';
import type { FastifyReply } from 'fastify';

const PROBE = {
  right: 'open',
  status: 200,
  success: { description: 'OK', content: { 'text/plain': {} } },
} as const;

/** `/livez` and `/readyz` at Prometheus' paths. */
@Controller(`${PROMETHEUS_ROOT}-`)
export class ProbesController {
  constructor(private readonly readiness: Readiness) {}

  @Route({ ...PROBE, get: 'healthy', id: 'prometheusHealthy', summary: 'Succeeds while the gateway runs' })
  healthy(): string {
    return 'ringwatch is healthy\n';
  }

  @Route({ ...PROBE, get: 'ready', id: 'prometheusReady', summary: 'Has the status of /readyz' })
  ready(@Res() reply: FastifyReply): void {
    const { status } = this.readiness.report();
    void reply
      .status(status === 'ready' || status === 'degraded' ? 200 : 503)
      .send(`ringwatch is ${status}\n`);
  }
}
