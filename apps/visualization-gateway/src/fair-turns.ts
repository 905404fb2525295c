import { Injectable, type CallHandler, type ExecutionContext, type NestInterceptor } from '@nestjs/common';
import { QueryAdmission } from '@ringwatch/query-frontend';
import type { FastifyRequest } from 'fastify';
import { defer, firstValueFrom, type Observable } from 'rxjs';

/**
 * Admits each request of a controller as one query. It holds no state, because Nest gives an interceptor an
 * instance of its own, which controllers cannot inject.
 */
@Injectable()
export class FairTurns implements NestInterceptor {
  constructor(private readonly admission: QueryAdmission) {}

  intercept(context: ExecutionContext, next: CallHandler): Observable<unknown> {
    const { raw } = context.switchToHttp().getRequest<Pick<FastifyRequest, 'raw'>>();
    return defer(() => this.admission.admit(raw, () => firstValueFrom(next.handle())));
  }
}
