package io.quorate.state.rules;

/** A rule with the scope and the version of its {@link RuleSet}. */
public record ScopedRule(RuleScope scope, Rule rule, long version) {}
