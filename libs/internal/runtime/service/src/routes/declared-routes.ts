/** Collects the routes that controllers declare with `@Route`. */
import type { Type } from '@nestjs/common';
import { METHOD_METADATA, PATH_METADATA } from '@nestjs/common/constants.js';
import { MetadataScanner, type ModulesContainer } from '@nestjs/core';
import { assert } from '@ringwatch/kernel';
import type { DeclaredRoute } from './route-declaration.ts';
import { ROUTES_METADATA } from './route.ts';

export function routesOfApp(modules: ModulesContainer): DeclaredRoute[] {
  const wrappers = [...modules.values()].flatMap(({ controllers }) => [...controllers.values()]);
  return routesOfControllers(wrappers.map(({ metatype }) => metatype as Type));
}

/** An app that uses `@Route` must use it on every HTTP handler, so that none inherits a wildcard's right. */
export function routesOfControllers(controllers: readonly Type[]): DeclaredRoute[] {
  const routes: DeclaredRoute[] = [];
  const undeclared: string[] = [];
  for (const controller of controllers) {
    const prefix = Reflect.getMetadata(PATH_METADATA, controller) as string;
    const prototype = controller.prototype as object;
    for (const name of new MetadataScanner().getAllMethodNames(prototype)) {
      const handler = Reflect.get(prototype, name) as object;
      if (!Reflect.hasMetadata(METHOD_METADATA, handler)) continue;
      const declared = Reflect.getMetadata(ROUTES_METADATA, handler) as DeclaredRoute[] | undefined;
      if (declared === undefined) undeclared.push(`${controller.name}.${name}`);
      else routes.push(...declared.map((route) => ({ ...route, path: joinPath(prefix, route.path) })));
    }
  }
  const isConsistent = routes.length === 0 || undeclared.length === 0;
  assert(isConsistent, `${undeclared[0]} declares no required right; declare its route with @Route`);
  return routes;
}

function joinPath(prefix: string, path: string): string {
  const segments = `${prefix}/${path}`.split('/').filter((segment) => segment !== '');
  return `/${segments.join('/')}`;
}
