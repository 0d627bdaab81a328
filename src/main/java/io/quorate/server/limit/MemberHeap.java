package io.quorate.server.limit;

/**
 * The last known heap of a member.
 *
 * @param exhausted whether its {@link LiveHeapMonitor} found the heap almost full
 */
public record MemberHeap(int id, HeapSize size, boolean voter, boolean exhausted) {}
