package io.quorate.protocol.http;

import io.quorate.config.MemberConfiguration;
import io.quorate.protocol.http.access.LoginSettings;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.util.List;
import java.util.stream.Collectors;
import org.springframework.context.annotation.Configuration;
import org.springframework.http.HttpStatus;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.config.annotation.InterceptorRegistry;
import org.springframework.web.servlet.config.annotation.ViewControllerRegistry;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Adds security and caching headers to the web console's static files, and the short URL of Swagger
 * UI.
 */
@Configuration(proxyBeanMethods = false)
class ConsoleConfiguration implements WebMvcConfigurer {
  private static final String[] CONSOLE_PATHS = {
    "/",
    "/index.html",
    "/console.css",
    "/console.js",
    "/console/**",
    "/favicon.svg",
    "/webjars/ace-builds/**",
    "/webjars/diff/**"
  };

  /**
   * Allows same-origin resources only, with no inline code or framing, because the console can
   * delete subtrees. The placeholder is for the origins of the sign-in provider.
   */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; connect-src"
          + " 'self'%s;"
          // The client runs its timers in a worker, because browsers throttle timers on hidden
          // pages.
          + " worker-src 'self' blob:;"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private final String contentSecurityPolicy;

  ConsoleConfiguration(LoginSettings login, MemberConfiguration configuration) {
    String others =
        configuration.http().loginProviderOrigins().stream()
            .map(origin -> " " + origin)
            .collect(Collectors.joining());
    String provider =
        login
            .client()
            .map(LoginSettings.PublicClient::issuer)
            .map(issuer -> " " + issuer.getScheme() + "://" + issuer.getRawAuthority() + others)
            .orElse("");
    contentSecurityPolicy = CONTENT_SECURITY_POLICY.formatted(provider);
  }

  @Override
  public void addInterceptors(InterceptorRegistry registry) {
    registry.addInterceptor(new HeaderInterceptor()).addPathPatterns(CONSOLE_PATHS);
  }

  @Override
  public void addViewControllers(ViewControllerRegistry registry) {
    for (String path : List.of("/swagger-ui", "/swagger-ui/")) {
      // With an explicit status, the Location has no scheme and host, which a proxy may change.
      registry
          .addRedirectViewController(path, "/swagger-ui/index.html")
          .setStatusCode(HttpStatus.FOUND);
    }
  }

  private final class HeaderInterceptor implements HandlerInterceptor {
    @Override
    public boolean preHandle(
        HttpServletRequest request, HttpServletResponse response, Object handler) {
      response.setHeader("Content-Security-Policy", contentSecurityPolicy);
      response.setHeader("X-Content-Type-Options", "nosniff");
      response.setHeader("Referrer-Policy", "no-referrer");
      // Browsers revalidate on every load, so a page never mixes files of two releases.
      response.setHeader("Cache-Control", "no-cache");
      return true;
    }
  }
}
