import assert from 'node:assert/strict';
import { scheduleProblem } from '../../../apiserver/api/batch/cron-schedule.ts';
import { compileJsonPath } from '../../../apiserver/crd/json-path.ts';
import { ApiError } from '../../../apiserver/errors.ts';
import { HTTP_LIMITS } from '../../../apiserver/http/limits.ts';
import { formatQuantity, parseQuantity } from '../../../apiserver/scheme/quantity.ts';
import { matchesFields, parseFieldSelector } from '../../../apiserver/selectors/field-selector.ts';
import { parseLabelSelector } from '../../../apiserver/selectors/label-selector.ts';
import { parseGoDuration } from '../../../base/go-duration.ts';
import { outcomeOf } from '../../../workloads/nodes/shell/outcome.ts';
import { repeat, type Target } from '../harness.ts';

const { maxBodyBytes, maxHeaderBytes } = HTTP_LIMITS;

/** The small languages in fields and queries. */
export const TEXT_TARGETS: Readonly<Record<string, Target>> = {
  cron: {
    samples: ['*/5 1-3,7 ? jan-mar/2 sun', 'CRON_TZ=Europe/Paris 0 0 1 1 *', '@every 1h30m', '@daily'],
    maxLength: maxBodyBytes,
    run: (text) => scheduleProblem(text) === undefined,
    pumps: [repeat(['', '9', ' * * * *']), repeat(['', '*,', '* * * * *'])],
  },
  shell: {
    samples: [
      'set -e; i=0; while [ $i -lt 3 ]; do i=$((i + (1 * 2))); echo "n $i" > /f; done; exit 3',
      'for x in $(seq 1 4) a; do if test -f /f; then break; elif ! false; then sleep 1.5m; else continue; fi; done',
      "f() { true; }; (export A='b c'; expr 1 + 2 || rm -f /f) & wait # end",
      'until false; do touch /a && cat </a | tail -f 2>&1; done',
    ],
    maxLength: 4096,
    run(text) {
      const { runMs, exitCode, isExact } = outcomeOf(['sh', '-c', text]);
      assert.ok(runMs >= 0 && exitCode === (exitCode & 255), `${runMs} ms, exit code ${exitCode}`);
      return isExact;
    },
    pumps: [
      repeat(['for i in $(seq 99); do echo ', '{', '; done']),
      repeat(['', '$(', ':', ')']),
      repeat(['', ':&&', ':']),
    ],
  },
  'label-selector': {
    samples: ['a=b,c!=d,e in (f,g),h notin (i),j,!k,l>1,m<2', 'example.com/a==b'],
    maxLength: maxHeaderBytes,
    errors: [ApiError],
    run: (text) => void parseLabelSelector(text).matches({ a: 'b', l: '2' }),
  },
  'field-selector': {
    samples: ['metadata.name=x,status.phase!=Running', 'a==b\\,c\\=\\\\'],
    maxLength: maxHeaderBytes,
    errors: [ApiError],
    run: (text) => void matchesFields(parseFieldSelector(text), () => 'x'),
  },
  quantity: {
    samples: ['500m', '-2.5Gi', '1e3', '+.001E-2', '12E'],
    maxLength: maxBodyBytes,
    run(text) {
      const quantity = parseQuantity(text);
      return quantity !== undefined && assert.equal(parseQuantity(formatQuantity(quantity))?.nanos, quantity.nanos);
    },
  },
  duration: {
    samples: ['1h30m', '-1.5s', '.5us0ns', '2562047h47m16.854775807s'],
    maxLength: maxBodyBytes,
    run(text) {
      const parsed = parseGoDuration(text);
      return 'nanos' in parsed && assert.deepEqual(parseGoDuration(`${parsed.nanos}ns`), parsed);
    },
  },
  'json-path': {
    samples: ['.a[?(@.b=="c")].d', '.a[-1:]', '..b', ".a[*]['b','d']", '.a[0:2:1].*', '.a[?(@.d>=1.5)]', '.a[0,1]'],
    maxLength: 64 * 1024,
    run: (text) => compileJsonPath(text)?.({ a: [{ b: 'c', d: 2 }, { d: [null] }] }) !== undefined,
  },
};
