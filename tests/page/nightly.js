// Tells the tests of each commit from those that run only with `ALL_TESTS=1`, as in `.ci/run all`.

import { test } from 'node:test';

/** Whether the nightly tests and cases run, too. */
export const ALL_TESTS = Boolean(process.env.ALL_TESTS);

/** Declares a test that is skipped without `ALL_TESTS=1`. */
export const nightly = ALL_TESTS ? test : test.skip;
