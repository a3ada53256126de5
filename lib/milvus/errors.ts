/** How Milvus' gRPC client wraps an error: "stack trace: FRAMES: CAUSE", with a frame on each line (pkg/tracer/stack_trace.go, v2.6.22). */
const STACK_TRACE = /stack trace: (?:\s*\S+\.\w+:\d+ [^\s:]+)+\s*:?\s*/g;

/** An error message of Milvus without its stack traces, which come before the cause. */
export function withoutStackTraces(message: string): string {
  return message.replace(STACK_TRACE, "");
}
