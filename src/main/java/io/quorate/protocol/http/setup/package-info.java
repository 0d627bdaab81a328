/**
 * {@code /setup}: plans, applies and exports the policies, rules and queue settings of subtrees. Of
 * the other resources, it depends only on {@code rules}. Start with {@code SetupController}.
 */
@NullMarked
package io.quorate.protocol.http.setup;

import org.jspecify.annotations.NullMarked;
